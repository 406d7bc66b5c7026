using System.Collections;
using System.Globalization;
using System.Net;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Akka.Actor;
using Newtonsoft.Json.Linq;

namespace HyperToken.Clustering.Tests.Serializers.Corpus;

/// <summary>Compares more strictly than <c>Equals</c>: private fields, types, order, a date's kind and a decimal's scale count.</summary>
internal static class State
{
    public static void AssertEqual(object sent, object? arrived) => AssertHolds(Of(sent), arrived);

    public static void AssertHolds(IEnumerable<string> lines, object? arrived)
    {
        if (lines.Except(Of(arrived)).FirstOrDefault() is { } lost)
            Assert.Fail($"Sent {lost}, but got {Of(arrived).Except(lines).FirstOrDefault()}");
    }

    /// <summary>Returns one line for each value in an object.</summary>
    public static IEnumerable<string> Of(object? value, string path = "") => value switch
    {
        null => [$"{path} = null"],
        JsonNode node => [$"{path} = node {node.ToJsonString()}"],
        JsonDocument document => Of(document.RootElement, $"{path}.Root"),
        JsonElement element => [$"{path} = {element.ValueKind} {element}"],
        Memory<byte> memory => Of(memory.ToArray(), path),
        ReadOnlyMemory<int> memory => Of(memory.ToArray(), path),
        DateTime or DateTimeOffset or TimeOnly => [$"{path} = {value.GetType()} {value:O}"],
        Exception failure => [$"{path} = {failure.GetType()} {failure.Message}", .. Of(failure.InnerException, $"{path}.Inner")],
        JToken token => [$"{path} = token {token.ToString(Newtonsoft.Json.Formatting.None)}"],
        Type or CultureInfo or Regex or Address or ActorPath => [$"{path} = {value}"],
        Uri uri => [$"{path} = Uri {uri.OriginalString}"],
        IFormattable or IConvertible or EndPoint => [string.Create(CultureInfo.InvariantCulture, $"{path} = {value.GetType()} {value}")],
        IEnumerable items and not ValueType =>
        [
            $"{path} = {value.GetType()} of {items.Cast<object>().Count()}",
            .. items.Cast<object>().SelectMany((item, index) => Of(item, $"{path}[{index}]")),
            .. ExtrasOf(value, path),
        ],
        _ =>
        [
            $"{path} = {value.GetType()}",
            .. FieldsOf(value.GetType()).SelectMany(field => Of(field.GetValue(value), $"{path}.{field.Name}")),
        ],
    };

    /// <summary>Returns lines for the comparer and the own fields of a collection.</summary>
    private static IEnumerable<string> ExtrasOf(object collection, string path) =>
    [
        .. collection.GetType().GetProperty("Comparer")?.GetValue(collection) == StringComparer.OrdinalIgnoreCase
            ? [$"{path} ignores case"]
            : (string[])[],
        .. FieldsOf(collection.GetType()).Where(field => field.DeclaringType!.Assembly == typeof(State).Assembly)
            .SelectMany(field => Of(field.GetValue(collection), $"{path}.{field.Name}")),
    ];

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null ? [] : [.. type.GetTypeInfo().DeclaredFields.Where(field => !field.IsStatic), .. FieldsOf(type.BaseType)];
}
