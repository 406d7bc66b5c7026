using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Akka.Actor;

namespace HyperToken.Serialization;

/// <summary>Compares an object with its copy field by field, because <c>Equals</c> often looks at an id only, or at references.</summary>
/// <param name="hasConverter">Whether the application converts a type. Its <c>Equals</c> is then trusted, as it may have caches.</param>
internal sealed class StateComparer(Func<Type, bool> hasConverter)
{
    /// <summary>The types that the process has loaded limit its size.</summary>
    private static readonly ConcurrentDictionary<Type, FieldInfo[]> Fields = new();

    /// <summary>The fields that have to arrive. Those of .NET's collections are left out, because their items are compared.</summary>
    public static FieldInfo[] StateOf(Type type) => Fields.GetOrAdd(type, static type =>
    [
        .. TypeMembers.FieldsOf(type).Where(field => !IsWithheld(field, type)
            && !(type.IsAssignableTo(typeof(IEnumerable)) && CreatableTypes.IsFramework(field.DeclaringType!))),
    ]);

    public Change? FindChange(object? sent, object? copy) =>
        FindChange(sent, copy, new HashSet<object>(ReferenceEqualityComparer.Instance));

    public static bool IsIgnored(MemberInfo member) => TypeMembers.HasJsonIgnore(member) || ObjectRules.IsExcluded(member);

    /// <summary>An ignored property withholds its field, unless a public one shows it as well.</summary>
    private static bool IsWithheld(FieldInfo field, Type type)
    {
        var properties = TypeMembers.PropertiesOf(type)
            .Where(each => FieldAccess.FieldBehind(each) is { } behind ? behind == field : TypeMembers.BelongsTo(field, each))
            .Where(each => IsIgnored(each) || each.GetMethod is { IsPublic: true, IsAbstract: false })
            .ToList();
        return IsIgnored(field) || field.DeclaringType!.GetEvent(field.Name, TypeMembers.Declared) is not null
            || (properties is not [] && properties.TrueForAll(IsIgnored));
    }

    /// <summary>Returns null unless the values are of a kind that is compared as a whole.</summary>
    private static bool? AreEqualAsWholes(object sent, object copy) => (sent, copy) switch
    {
        (string or Enum, _) => sent.Equals(copy),
        (ValueType, _) when RuntimeHelpers.Equals(sent, copy) => true,
        _ when IsUnset(sent) || IsUnset(copy) => false,
        (DateTime one, DateTime other) => one == other && one.Kind == other.Kind,
        (DateTimeOffset one, DateTimeOffset other) => one.EqualsExact(other),
        (JsonElement one, JsonElement other) => JsonElement.DeepEquals(one, other),
        (JsonDocument one, JsonDocument other) => JsonElement.DeepEquals(one.RootElement, other.RootElement),
        (JsonNode one, JsonNode other) => JsonNode.DeepEquals(one, other),
        (IActorRef one, IActorRef other) => one.Path.ToStringWithoutAddress() == other.Path.ToStringWithoutAddress(),

        // Numbers that are equal may differ in their scale or sign, as 0.00 and -0 do from 0.
        (IUtf8SpanFormattable and ValueType, _) when CreatableTypes.IsFramework(sent.GetType()) =>
            sent.Equals(copy) && $"{sent}" == $"{copy}",
        _ => sent.GetType().IsPrimitive ? false : null,
    };

    /// <summary>The defaults of these two structs throw when they are read.</summary>
    private static bool IsUnset(object value) =>
        value is JsonElement { ValueKind: JsonValueKind.Undefined }
        || (value is ValueType and IList && RuntimeHelpers.Equals(value, RuntimeHelpers.GetUninitializedObject(value.GetType())));

    /// <summary>A slice's fields say where its items are, which differs in a copy.</summary>
    private static IEnumerable? ItemsOf(object value) => value as IEnumerable
        ?? (value.GetType() is { Namespace: "System", Name: "Memory`1" or "ReadOnlyMemory`1" } memory
            ? (IEnumerable)memory.GetMethod(nameof(Memory<>.ToArray))!.Invoke(value, parameters: null)!
            : null);

    /// <param name="sent">The original.</param>
    /// <param name="copy">The copy.</param>
    /// <param name="enclosing">The originals that are being compared. Private fields may form a cycle.</param>
    private Change? FindChange(object? sent, object? copy, HashSet<object> enclosing)
    {
        if (sent is null || copy is null || ReferenceEquals(sent, copy))
            return ReferenceEquals(sent, copy) ? null : Change.OfValue;
        if (AreEqualAsWholes(sent, copy) is { } areEqual)
            return areEqual ? null : copy is string text && text.Contains('\uFFFD') ? Change.OfText : Change.OfValue;
        if (!enclosing.Add(sent))
            return null;

        RuntimeHelpers.EnsureSufficientExecutionStack();
        var change = FindChangeInside(sent, copy, enclosing);
        enclosing.Remove(sent);
        return change;
    }

    private Change? FindChangeInside(object sent, object copy, HashSet<object> enclosing)
    {
        var type = sent.GetType();
        var items = ItemsOf(sent);
        var isInterchangeable = items is not null && CollectionState.IsInterchangeable(type);
        if (isInterchangeable ? !CollectionState.IsInterchangeable(copy.GetType()) : type != copy.GetType())
            return items is null ? Change.OfValue : Change.OfCollection;
        if (items is null && CreatableTypes.IsFramework(type) && !type.IsGenericType && sent.Equals(copy))
            return null;
        if (items is not null && !Equals(CollectionState.ComparerOf(sent), CollectionState.ComparerOf(copy)))
            return Change.OfComparer;

        var change = items is null ? FindChangedField(sent, copy, enclosing) : FindChangeInCollection(items, ItemsOf(copy)!, enclosing);
        return change is not null && sent.Equals(copy) && hasConverter(type) ? null : change;
    }

    private Change? FindChangeInCollection(IEnumerable sent, IEnumerable copy, HashSet<object> enclosing)
    {
        if (FindChangedItem(sent, copy, enclosing) is { } change)
            return copy.GetType().Name.Contains("Stack", StringComparison.Ordinal) ? Change.OfCollection : change;

        return CollectionState.IsInterchangeable(sent.GetType()) ? null : FindChangedField(sent, copy, enclosing)?.As(Change.OfCollection);
    }

    private Change? FindChangedField(object sent, object copy, HashSet<object> enclosing)
    {
        foreach (var field in StateOf(sent.GetType()))
        {
            if (FindChange(field.GetValue(sent), field.GetValue(copy), enclosing) is { } change)
                return change.In(field);
        }

        return null;
    }

    /// <summary>The order of a dictionary may depend on its history, so its values are looked up.</summary>
    private Change? FindChangedItem(IEnumerable sent, IEnumerable copy, HashSet<object> enclosing)
    {
        object?[] originals = [.. sent.Cast<object>()], copies = [.. copy.Cast<object>()];
        if (originals.Length != copies.Length)
            return Change.OfValue;

        if (sent is IDictionary entries && copy is IDictionary copied && entries.Keys.Cast<object>().All(copied.Contains))
        {
            originals = [.. entries.Values.Cast<object>()];
            copies = [.. entries.Keys.Cast<object>().Select(key => copied[key])];
        }

        for (var index = 0; index < originals.Length; index++)
        {
            if (FindChange(originals[index], copies[index], enclosing) is { } change)
                return change.InItem(index);
        }

        return null;
    }
}
