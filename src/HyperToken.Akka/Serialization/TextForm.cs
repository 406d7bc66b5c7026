using System.Globalization;
using System.Net;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace HyperToken.Serialization;

/// <summary>A .NET type that travels as text, because neither its properties nor its fields can be copied.</summary>
/// <param name="Type">The public type. Its subclasses inside .NET travel under its name.</param>
/// <param name="Format">Returns null for the default of a struct.</param>
/// <param name="Parse">The inverse of <paramref name="Format"/>.</param>
internal sealed record TextForm(Type Type, Func<object, string?> Format, Func<string?, object> Parse)
{
    /// <summary>An element keeps its original text, which the application may have parsed with such options.</summary>
    private static readonly JsonDocumentOptions Lenient =
        new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip, MaxDepth = 1000 };

    public static IReadOnlyList<TextForm> All { get; } =
    [
        Of(element => element.ValueKind == JsonValueKind.Undefined ? null : element.GetRawText(), text => JsonElement.Parse(text, Lenient)),
        Of(document => document.RootElement.GetRawText(), text => JsonDocument.Parse(text, Lenient)),
        OfNode<JsonObject>(), OfNode<JsonArray>(), OfNode<JsonValue>(), OfNode<JsonNode>(),
        Of<IPAddress>(address => address.ToString(), IPAddress.Parse),
        Of<IPEndPoint>(endPoint => endPoint.ToString(), IPEndPoint.Parse),
        OfNumber<Decimal32>(), OfNumber<Decimal64>(), OfNumber<Decimal128>(), OfNumber<BFloat16>(),
    ];

    public static TextForm? Of(Type type) =>
        TypeMembers.IsBuiltIn(type) ? All.FirstOrDefault(form => type.IsAssignableTo(form.Type)) : null;

    private static TextForm Of<T>(Func<T, string?> format, Func<string, T> parse) =>
        new(typeof(T), value => format((T)value), text => (text is null && typeof(T).IsValueType ? default : parse(text!))!);

    private static TextForm OfNumber<T>()
        where T : INumber<T> =>
        Of(number => number.ToString(format: null, CultureInfo.InvariantCulture), text => T.Parse(text, CultureInfo.InvariantCulture));

    private static TextForm OfNode<T>()
        where T : JsonNode => Of(node => node.ToJsonString(), text => (T)JsonNode.Parse(text, documentOptions: Lenient)!);
}
