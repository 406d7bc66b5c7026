using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace HyperToken.Serialization;

/// <summary>Decides once for each type whether it has a <see cref="JsonForm{T}"/>. Any thread may call it.</summary>
internal sealed class JsonForms
{
    /// <summary>Ends the analysis of a type that contains itself, so such a type has no form and no message has a cycle.</summary>
    private const int MaxDepth = 24;

    private static readonly Type[] Dictionaries = [typeof(Dictionary<,>), typeof(IDictionary<,>), typeof(IReadOnlyDictionary<,>)];

    private static readonly Type[] Lists =
    [
        typeof(List<>), typeof(HashSet<>), typeof(ImmutableList<>), typeof(ImmutableArray<>), typeof(IEnumerable<>), typeof(ICollection<>),
        typeof(IList<>), typeof(ISet<>), typeof(IReadOnlyCollection<>), typeof(IReadOnlyList<>), typeof(IReadOnlySet<>),
        typeof(IImmutableList<>),
    ];

    /// <summary>The program's types, and the names that <see cref="FastJson"/> remembers, limit its size.</summary>
    private readonly ConcurrentDictionary<Type, object?> _forms = new();

    public IMessageForm? OfMessage(Type type) => Of(type, depth: 0) as IMessageForm;

    private static object? Around(object? inner, Type definition, params Type[] arguments) =>
        inner is null ? null : Activator.CreateInstance(definition.MakeGenericType(arguments), inner);

    private object? Of(Type type, int depth) =>
        _forms.TryGetValue(type, out var form) || depth > MaxDepth ? form : _forms.GetOrAdd(type, Create(type, depth + 1));

    private object? Create(Type type, int depth) => ValueForms.Find(type) ?? type switch
    {
        { IsEnum: true } => PlainType.HasOnlyNeutralAttributes(type)
            ? Activator.CreateInstance(typeof(ValueForms.Numbered<,>).MakeGenericType(type, type.GetEnumUnderlyingType()))
            : null,
        { IsSZArray: true } when type.GetElementType() is { } item => Around(Of(item, depth), typeof(ListForm<,>), type, item),
        { GenericTypeArguments: [var value] } when JsonCollections.Is(type, typeof(Nullable<>)) =>
            Around(Of(value, depth), typeof(ValueForms.Optional<>), value),
        { GenericTypeArguments: [var item] } when Lists.Contains(type.GetGenericTypeDefinition()) =>
            Around(Of(item, depth), typeof(ListForm<,>), type, item),
        { GenericTypeArguments: [var key, var item] } when Dictionaries.Contains(type.GetGenericTypeDefinition()) =>
            key == typeof(string) ? Around(Of(item, depth), typeof(DictionaryForm<,>), type, item) : null,
        _ => CreateForObject(type, depth),
    };

    private object? CreateForObject(Type type, int depth)
    {
        try
        {
            return PlainType.Of(type) is { } plain && plain.Members.All(member => Of(member.Type, depth) is not null)
                ? Activator.CreateInstance(
                    typeof(ObjectForm<>).MakeGenericType(type), plain, Array.ConvertAll(plain.Members, member => _forms[member.Type]))
                : null;
        }
        catch (Exception)
        {
            // For example, an attribute's assembly is missing. If that matters, Json.NET reports it.
            return null;
        }
    }
}
