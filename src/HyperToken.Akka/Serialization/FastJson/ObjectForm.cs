using System.Linq.Expressions;
using System.Numerics;
using System.Text;
using System.Text.Json;
using static System.Linq.Expressions.Expression;

namespace HyperToken.Serialization;

/// <summary>
/// The form of a <see cref="PlainType"/>. It reads only what it would write itself, so the messages of another version of the class go to
/// Json.NET. Nested objects name their type too, because the receiver may declare the member as a base class.
/// </summary>
internal sealed class ObjectForm<T> : JsonForm<T>, IMessageForm
{
    private readonly TypeLabel _label = new(typeof(T));
    private readonly byte[][] _names;
    private readonly int _maxDefaultsLength;
    private readonly Writing _write;
    private readonly Reading _read;
    private bool _wasWritten;

    /// <param name="type">The constructor and members.</param>
    /// <param name="forms">The form of each member's type.</param>
    public ObjectForm(PlainType type, object[] forms)
    {
        _names = [.. type.Members.Select(member => Encoding.UTF8.GetBytes(member.Info.Name))];
        _maxDefaultsLength = _names.Sum(name => name.Length + 1);
        Expression[] members = [.. type.Members.Select((member, i) => Constant(Activator.CreateInstance(
            typeof(MemberForm<>).MakeGenericType(member.Type), member.Info.Name, member.IsComputed ? 0 : 1UL << i, forms[i])))];
        _write = CompileWriting(type, members);
        _read = CompileReading(type, members);
    }

    private delegate bool Writing(JsonOutput output, T value, ref ulong omitted);

    private delegate bool Reading(ref Utf8JsonReader reader, out T value);

    /// <summary>A struct's two comparisons may differ.</summary>
    public override bool IsZero(T value) => base.IsZero(value) && Equals(value, default(T));

    public bool TryWriteMessage(JsonOutput output, object message) => TryWrite(output, (T)message);

    public object? TryReadMessage(ref Utf8JsonReader reader) => TryRead(ref reader, out var message) ? message : null;

    public override bool TryWrite(JsonOutput output, T value)
    {
        if (!typeof(T).IsValueType && (value!.GetType() != typeof(T) || !output.IsFirstUse(value)))
            return false;
        if (!_wasWritten)
            _wasWritten = output.HasNewType = true;

        var omitted = 0UL;
        _label.StartObject(output.Json);
        if (!_write(output, value, ref omitted))
            return false;
        if (omitted != 0)
            output.Json.WriteString("$defaults"u8, NamesOf(omitted, stackalloc byte[_maxDefaultsLength]));

        output.Json.WriteEndObject();
        return true;
    }

    public override bool TryRead(ref Utf8JsonReader reader, out T value)
    {
        value = default!;
        return reader.TryOpen("$type"u8) && _label.Is(reader.ValueSpan) && reader.Read() && _read(ref reader, out value);
    }

    private static Expression All(IEnumerable<Expression> conditions) => conditions.DefaultIfEmpty(Constant(true)).Aggregate(AndAlso);

    private static Writing CompileWriting(PlainType type, Expression[] forms)
    {
        var output = Parameter(typeof(JsonOutput));
        var value = Parameter(typeof(T));
        var omitted = Parameter(typeof(ulong).MakeByRefType());
        var writes = type.Members.Select((member, i) =>
            Call(forms[i], nameof(MemberForm<>.TryWrite), null, output, MakeMemberAccess(value, member.Info), omitted));
        return Lambda<Writing>(All(writes), output, value, omitted).Compile();
    }

    /// <summary>The code reads all members, calls the constructor, assigns the rest, and checks that each argument was kept.</summary>
    private Reading CompileReading(PlainType type, Expression[] forms)
    {
        var reader = Parameter(typeof(Utf8JsonReader).MakeByRefType());
        var value = Parameter(typeof(T).MakeByRefType());
        var omitted = Variable(typeof(ulong));
        var members = type.Members
            .Select((each, i) => (Plain: each, Form: forms[i], Read: Variable(each.Type), Held: MakeMemberAccess(value, each.Info)))
            .ToList();
        var arguments = members.Where(each => each.Plain.Argument >= 0).OrderBy(each => each.Plain.Argument).ToList();
        var read = All(members.Select(each => Call(each.Form, nameof(MemberForm<>.TryRead), null, reader, each.Read, omitted))
            .Append(Call(Constant(this), nameof(TryReadEnd), null, reader, omitted)));
        Expression[] create =
        [
            Assign(value, type.Constructor is null ? Default(typeof(T)) : New(type.Constructor, arguments.Select(each => each.Read))),
            .. members.Where(each => each.Plain is { Argument: < 0, IsComputed: false }).Select(each => Assign(each.Held, each.Read)),
            All(arguments.Select(each => Call(each.Form, nameof(MemberForm<>.AreSame), null, each.Held, each.Read))),
        ];
        var body = Block(members.Select(each => each.Read).Append(omitted), AndAlso(read, Block(create)));
        return Lambda<Reading>(body, reader, value).Compile();
    }

    /// <summary>A missing member that <c>$defaults</c> does not name is unknown to the publisher, and must keep its initializer.</summary>
    private bool TryReadEnd(ref Utf8JsonReader reader, ulong omitted) => omitted == 0
        ? reader.TokenType == JsonTokenType.EndObject
        : reader.TryEnter("$defaults"u8) && reader.ValueSpan.SequenceEqual(NamesOf(omitted, stackalloc byte[_maxDefaultsLength]))
            && reader.TryClose();

    private ReadOnlySpan<byte> NamesOf(ulong members, Span<byte> buffer)
    {
        var length = 0;
        for (; members != 0; members &= members - 1)
        {
            var name = _names[BitOperations.TrailingZeroCount(members)];
            name.CopyTo(buffer[length..]);
            length += name.Length;
            buffer[length++] = (byte)',';
        }

        return buffer[..(length - 1)];
    }
}

/// <summary>Writes and reads one member for an <see cref="ObjectForm{T}"/>, and sets its bit if it is omitted.</summary>
internal sealed class MemberForm<T>(string name, ulong bit, JsonForm<T> form)
{
    private readonly JsonEncodedText _name = JsonOutput.Encode(name);

    public bool TryWrite(JsonOutput output, T value, ref ulong omitted)
    {
        if (form.IsZero(value))
        {
            omitted |= bit;
            return true;
        }

        output.Json.WritePropertyName(_name);
        return form.TryWrite(output, value);
    }

    public bool TryRead(ref Utf8JsonReader reader, out T value, ref ulong omitted)
    {
        if (reader.TryEnter(_name.EncodedUtf8Bytes))
            return form.TryRead(ref reader, out value) && reader.Read();

        value = default!;
        omitted = omitted | bit;
        return true;
    }

    public bool AreSame(T held, T read) => typeof(T).IsValueType
        ? EqualityComparer<T>.Default.Equals(held, read) && form.IsZero(held) == form.IsZero(read)
        : ReferenceEquals(held, read);
}
