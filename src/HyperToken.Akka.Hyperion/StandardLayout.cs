using System.Collections;
using System.Collections.Concurrent;
using System.Collections.ObjectModel;
using System.Dynamic;
using System.Numerics;
using HyperToken.Serialization;

namespace HyperToken.Serializers;

/// <summary>
/// The serialized fields of a built-in .NET type. Stored messages contain their names, most of which are those of private fields in
/// .NET 10. Values are accessed through public members, so the format survives changes inside .NET.
/// </summary>
/// <param name="Names">The names of the fields.</param>
/// <param name="Split">Returns the values of an object's fields.</param>
/// <param name="Join">Creates an object from the values of its fields.</param>
internal sealed record StandardLayout(string[] Names, Func<object, object?[]> Split, Func<object?[], object> Join)
{
    private static readonly Dictionary<Type, StandardLayout> Plain = new()
    {
        [typeof(TimeSpan)] = Of<TimeSpan>(["_ticks"], time => [time.Ticks], fields => new((long)fields[0]!)),
        [typeof(TimeOnly)] = Of<TimeOnly>(["_ticks"], time => [(ulong)time.Ticks], fields => new((long)(ulong)fields[0]!)),
        [typeof(DateOnly)] = Of<DateOnly>(
            ["_dayNumber"], date => [(uint)date.DayNumber], fields => DateOnly.FromDayNumber((int)(uint)fields[0]!)),
        [typeof(Half)] = Of<Half>(
            ["_value"], number => [BitConverter.HalfToUInt16Bits(number)], fields => BitConverter.UInt16BitsToHalf((ushort)fields[0]!)),
        [typeof(Int128)] = Of<Int128>(
            ["_lower", "_upper"], number => [(ulong)number, (ulong)(number >> 64)], fields => new((ulong)fields[1]!, (ulong)fields[0]!)),
        [typeof(UInt128)] = Of<UInt128>(
            ["_lower", "_upper"], number => [(ulong)number, (ulong)(number >> 64)], fields => new((ulong)fields[1]!, (ulong)fields[0]!)),
        [typeof(BigInteger)] = Of<BigInteger>(["_sign", "_bits"], SplitNumber, fields => JoinNumber((int)fields[0]!, (uint[]?)fields[1])),
        [typeof(DictionaryEntry)] = Of<DictionaryEntry>(
            ["_key", "_value"], entry => [entry.Key, entry.Value], fields => new(fields[0]!, fields[1])),
        [typeof(Version)] = Of<Version>(
            ["_Major", "_Minor", "_Build", "_Revision"],
            version => [version.Major, version.Minor, version.Build, version.Revision],
            fields => Version.Parse(string.Join('.', fields.Cast<int>().TakeWhile(number => number >= 0)))),
        [typeof(ArrayList)] = OfItems<ArrayList, object?>(list => list.ToArray(), items => new(items)),
        [typeof(Hashtable)] = OfItems<Hashtable, DictionaryEntry>(
            table => [.. table.Cast<DictionaryEntry>()], entries => new(entries.ToDictionary(entry => entry.Key, entry => entry.Value))),
        [typeof(ExpandoObject)] = OfEntries<KeyValuePair<string, object?>>(typeof(ExpandoObject)),
    };

    private static readonly Dictionary<Type, Func<StandardLayout>> Generic = new()
    {
        [typeof(KeyValuePair<,>)] = OfPair<object, object>,
        [typeof(Stack<>)] = OfStack<object>,
        [typeof(Collection<>)] = OfCollection<object>,
        [typeof(ReadOnlyCollection<>)] = OfReadOnlyCollection<object>,
        [typeof(ConcurrentQueue<>)] = OfConcurrentQueue<object>,
        [typeof(ConcurrentStack<>)] = OfConcurrentStack<object>,
        [typeof(Memory<>)] = OfMemory<object>,
        [typeof(ReadOnlyMemory<>)] = OfReadOnlyMemory<object>,
    };

    /// <summary>
    /// Returns a type's layout, or null if it has none. The fields of enums and value tuples are public, so those need no layout.
    /// </summary>
    public static StandardLayout? Of(Type type)
    {
        if (TextForm.Of(type) is { } form)
            return new(["text"], value => [form.Format(value)], fields => form.Parse((string?)fields[0]));
        if (IsOneOf(type, typeof(ObservableCollection<>), typeof(OrderedDictionary<,>)) || IsPlainHashedSubclass(type))
            return TypeMembers.Call<StandardLayout>(OfEntries<object>, [TypeMembers.ItemTypeOf(type)!], type);
        if (!type.IsGenericType)
            return Plain.GetValueOrDefault(type);
        if (type.FullName!.StartsWith("System.Tuple`", StringComparison.Ordinal))
            return OfTuple(type);

        return Generic.TryGetValue(type.GetGenericTypeDefinition(), out var create)
            ? TypeMembers.Call<StandardLayout>(create, type.GenericTypeArguments)
            : null;
    }

    private static bool IsOneOf(Type? type, params Type[] definitions) =>
        type is { IsGenericType: true } && definitions.Contains(type.GetGenericTypeDefinition());

    /// <summary>Such a class cannot be copied field by field, because hash codes differ between processes.</summary>
    private static bool IsPlainHashedSubclass(Type type) =>
        IsOneOf(type.BaseType, typeof(Dictionary<,>), typeof(HashSet<>))
        && type.GetFields(TypeMembers.Declared) is [] && type.GetConstructor([]) is not null;

    private static StandardLayout Of<T>(string[] names, Func<T, object?[]> split, Func<object?[], T> join)
        where T : notnull => new(names, value => split((T)value), fields => join(fields));

    private static T OrDefault<T>(object? value) => value is null ? default! : (T)value;

    private static StandardLayout OfPair<TKey, TValue>() => Of<KeyValuePair<TKey, TValue>>(
        ["key", "value"], pair => [pair.Key, pair.Value], fields => new(OrDefault<TKey>(fields[0]), OrDefault<TValue>(fields[1])));

    /// <summary>
    /// Returns the layout of a stack. It reads only <c>_size</c> items, because stored bytes may hold the whole backing array,
    /// including the slots of popped items.
    /// </summary>
    private static StandardLayout OfStack<T>() => Of<Stack<T>>(
        ["_array", "_size", "_version"],
        stack => [stack.Reverse().ToArray(), stack.Count, 0],
        fields => new(((T[])fields[0]!)[..(int)fields[1]!]));

    private static StandardLayout OfCollection<T>() => Of<Collection<T>>(
        ["items"], items => [((IList<T>)items).IsReadOnly ? items.ToArray() : items.ToList()], fields => new((IList<T>)fields[0]!));

    private static StandardLayout OfReadOnlyCollection<T>() =>
        Of<ReadOnlyCollection<T>>(["list"], items => [items.ToArray()], fields => new((IList<T>)fields[0]!));

    private static StandardLayout OfItems<T, TItem>(Func<T, TItem[]> split, Func<TItem[], T> join)
        where T : notnull => Of<T>(["items"], value => [split(value)], fields => join((TItem[])fields[0]!));

    private static StandardLayout OfConcurrentQueue<T>() => OfItems<ConcurrentQueue<T>, T>(queue => [.. queue], items => new(items));

    private static StandardLayout OfConcurrentStack<T>() =>
        OfItems<ConcurrentStack<T>, T>(stack => [.. stack.Reverse()], items => new(items));

    private static StandardLayout OfMemory<T>() => OfItems<Memory<T>, T>(memory => memory.ToArray(), items => items);

    private static StandardLayout OfReadOnlyMemory<T>() => OfItems<ReadOnlyMemory<T>, T>(memory => memory.ToArray(), items => items);

    /// <summary>
    /// Returns the layout of a collection that is filled item by item. <c>Dictionary</c> and <c>HashSet</c> have a field of this name but
    /// of another type, so a reader without this layout reports a filled subclass as unreadable instead of delivering it empty.
    /// </summary>
    private static StandardLayout OfEntries<T>(Type type) => Of<ICollection<T>>(
        ["_entries"],
        items => [items.Count == 0 ? null : items.ToArray()],
        fields =>
        {
            var items = (ICollection<T>)Activator.CreateInstance(type)!;
            items.Clear();
            Array.ForEach((T[]?)fields[0] ?? [], items.Add);
            return items;
        });

    private static StandardLayout OfTuple(Type type)
    {
        var items = type.GenericTypeArguments.Select((_, index) => type.GetProperty(index < 7 ? $"Item{index + 1}" : "Rest")!).ToArray();
        return new(
            [.. items.Select(item => $"m_{item.Name}")],
            tuple => [.. items.Select(item => item.GetValue(tuple))],
            type.GetConstructor(type.GenericTypeArguments)!.Invoke);
    }

    /// <summary>
    /// Splits a number into two fields. A small number is stored in the first field. Otherwise the first field holds the sign, and the
    /// second the magnitude, lowest word first.
    /// </summary>
    private static object?[] SplitNumber(BigInteger number)
    {
        if (number > int.MinValue && number <= int.MaxValue)
            return [(int)number, null];

        var bytes = BigInteger.Abs(number).ToByteArray(isUnsigned: true);
        var words = new uint[(bytes.Length + 3) / 4];
        for (var i = 0; i < bytes.Length; i++)
            words[i / 4] |= (uint)bytes[i] << (8 * (i % 4));

        return [number.Sign, words];
    }

    private static BigInteger JoinNumber(int signOrValue, uint[]? words)
    {
        if (words is null)
            return signOrValue;

        var bytes = new byte[4 * words.Length];
        for (var i = 0; i < bytes.Length; i++)
            bytes[i] = (byte)(words[i / 4] >> (8 * (i % 4)));

        return signOrValue * new BigInteger(bytes, isUnsigned: true);
    }
}
