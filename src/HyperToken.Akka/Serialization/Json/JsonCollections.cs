using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace HyperToken.Serialization;

/// <summary>Writes collections so that Json.NET reads them back as they were.</summary>
internal static class JsonCollections
{
    private static readonly Type[] Stacks = [typeof(Stack<>), typeof(ConcurrentStack<>), typeof(ImmutableStack<>)];

    /// <summary>Maps types that cannot be deserialized to substitutes that implement the same interfaces.</summary>
    private static readonly Dictionary<Type, Func<Type[], Type>> Substitutes = new()
    {
        [typeof(FrozenDictionary<,>)] = arguments => typeof(Dictionary<,>).MakeGenericType(arguments),
        [typeof(FrozenSet<>)] = arguments => typeof(HashSet<>).MakeGenericType(arguments),
        [typeof(ReadOnlySet<>)] = arguments => typeof(HashSet<>).MakeGenericType(arguments),
        [typeof(BottomFirst<,>)] = arguments => arguments[0],
        [typeof(JsonDictionaries.WithTextKeys<,>)] = arguments => CreatableFor(arguments[0]),
    };

    /// <summary>Returns the type under whose name a value is written.</summary>
    public static Type CreatableFor(Type type)
    {
        for (var each = type; each is not null; each = each.BaseType)
        {
            if (each.IsGenericType && Substitutes.TryGetValue(each.GetGenericTypeDefinition(), out var substitute))
                return substitute(each.GenericTypeArguments);
        }

        return IsView(type) && Array.Find(type.GetInterfaces(), each => Is(each, typeof(IEnumerable<>))) is { } sequence
            ? sequence.GenericTypeArguments[0].MakeArrayType()
            : type;
    }

    public static void Adjust(JsonContract contract)
    {
        if (contract is JsonArrayContract array && JsonValues.IsUntyped(array.CollectionItemType))
            array.ItemConverter ??= JsonValues.Untyped;
        if (Array.Exists(Stacks, stack => Is(contract.UnderlyingType, stack)))
            contract.Converter ??= new WritingConverter(WriteStack);
    }

    /// <summary>Returns null unless the type is a <c>Memory</c> or <c>ReadOnlyMemory</c>, whose items no property shows.</summary>
    public static JsonObjectContract? MemoryContractOf(Type declared, Type type) =>
        Is(type, typeof(Memory<>)) || Is(type, typeof(ReadOnlyMemory<>))
            ? TypeMembers.Call<JsonObjectContract>(OfMemory<object>, type.GenericTypeArguments, declared, type)
            : null;

    public static bool Is(Type type, Type definition) => type.IsGenericType && type.GetGenericTypeDefinition() == definition;

    /// <summary>Whether a type implements a collection expression, a LINQ query, or the keys or values of a dictionary.</summary>
    private static bool IsView(Type type) =>
        (!type.IsVisible && (type.Name.StartsWith('<') || type.Namespace == typeof(Enumerable).Namespace))
        || (type.IsNested && type.Namespace?.StartsWith("System.Collections.", StringComparison.Ordinal) is true);

    /// <summary>Writes a stack bottom first. A stack enumerates from the top, so the reader would otherwise rebuild it reversed.</summary>
    private static void WriteStack(JsonWriter writer, object value, JsonSerializer serializer)
    {
        var stack = value.GetType();
        var items = (IList)Activator.CreateInstance(typeof(BottomFirst<,>).MakeGenericType(stack, stack.GenericTypeArguments[0]))!;
        foreach (var item in ((IEnumerable)value).Cast<object>().Reverse())
            items.Add(item);

        serializer.Serialize(writer, items);
    }

    private static JsonObjectContract OfMemory<T>(Type declared, Type type) => type == typeof(Memory<T>)
        ? AddedProperty.ContractOf(declared, memory => ((Memory<T>)memory).ToArray(), items => new Memory<T>(items))
        : AddedProperty.ContractOf(declared, memory => ((ReadOnlyMemory<T>)memory).ToArray(), items => new ReadOnlyMemory<T>(items));

    /// <summary>The items of a stack, which travel under the name of <typeparamref name="TStack"/>.</summary>
    private sealed class BottomFirst<TStack, TItem> : List<TItem>;
}
