using System.Runtime.CompilerServices;
using Newtonsoft.Json;

namespace HyperToken.Serialization;

/// <summary>A member without a public getter, and the type of an object that it holds, directly or deeper down.</summary>
internal sealed record NonPublicValue(JsonMember Member, Type Type);

/// <summary>
/// Records what one attempt to write a message does with the members that have no public getter. Such a member often holds a callback or
/// a service, and earlier releases left it out, so it must never cost the message.
/// </summary>
/// <param name="allowed">The values to write, or null for all.</param>
internal sealed class NonPublicValues(IReadOnlySet<NonPublicValue>? allowed = null)
{
    public HashSet<NonPublicValue> Written { get; } = [];

    public HashSet<NonPublicValue> LeftOut { get; } = [];

    /// <summary>The innermost of these members whose value is being written.</summary>
    public JsonMember? Enclosing { get; private set; }

    /// <summary>Makes each writer decide whether it writes a member.</summary>
    public static void Guard(JsonMember member, Predicate<Type> isHandle)
    {
        var property = member.Property;
        var isWanted = property.ShouldSerialize;
        var hasOwnConverter = property.Converter is not (null or WritingConverter);
        property.ShouldSerialize = target =>
            isWanted?.Invoke(target) is not false
            && MessageWriter.Current.NonPublic.Admit(member, target, hasOwnConverter ? null : isHandle);

        if (JsonValues.IsSimple(member.Type) || property.Converter is { CanWrite: false })
            return;

        var inner = property.Converter ?? new WritingConverter(JsonValues.Write);
        property.Converter = new WritingConverter((writer, value, serializer) =>
        {
            var values = MessageWriter.Current.NonPublic;
            var outer = values.Enclosing;
            values.Enclosing = member;
            inner.WriteJson(writer, value, serializer);
            values.Enclosing = outer;
        });
    }

    /// <summary>
    /// Whether objects of a type mean something only in their own process. Trying to write one is no test: the result of a task blocks,
    /// and a copy of an <c>HttpClient</c> looks complete.
    /// </summary>
    public static bool IsHandle(Type type) =>
        type.IsAssignableTo(typeof(Delegate))
        || type.IsAssignableTo(typeof(Task))
        || type.IsAssignableTo(typeof(Stream))
        || type == typeof(CancellationToken)
        || type == typeof(ValueTask)
        || JsonCollections.Is(type, typeof(ValueTask<>))
        || JsonCollections.Is(type, typeof(Lazy<>))
        || (TypeMembers.IsBuiltIn(type) && type.IsAssignableTo(typeof(IDisposable)) && TextForm.Of(type) is null);

    /// <summary>Notes an object that is about to be written. It ends the attempt if a non-public member holds a handle.</summary>
    public void Visit(Type type, bool isHandle)
    {
        if (Enclosing is null)
            return;

        Written.Add(new(Enclosing, type));
        if (isHandle)
            throw new JsonSerializationException($"{Enclosing.Info.Name} holds a {type}.");
    }

    private bool Admit(JsonMember member, object target, Predicate<Type>? isHandle)
    {
        if (!member.TryGetValue(target, out var value))
        {
            LeftOut.Add(new(member, member.Type));
            return false;
        }

        if (value is null)
            return true;

        // Akka.NET's settings omit a default struct. So a token that was never set is no loss, and a default proves nothing of its type.
        var held = new NonPublicValue(member, value.GetType());
        var isDefault = value is ValueType && value.Equals(RuntimeHelpers.GetUninitializedObject(held.Type));
        if (allowed?.Contains(held) is false || (!isDefault && isHandle?.Invoke(held.Type) is true))
        {
            LeftOut.Add(held);
            return false;
        }

        if (!isDefault)
            Written.Add(held);

        return true;
    }
}
