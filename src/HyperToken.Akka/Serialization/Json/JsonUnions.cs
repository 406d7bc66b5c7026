using Newtonsoft.Json.Serialization;

namespace HyperToken.Serialization;

/// <summary>
/// Preserves the case of a C# union. A union keeps its value as an <c>object</c>, so a reader would take a <c>DateOnly</c> for a string,
/// and a string that looks like a date for a <c>DateTime</c>. Such cases get a property of their own type. The value is still written, for
/// earlier releases.
/// </summary>
internal static class JsonUnions
{
    private const string Name = "$case";

    public static void PreserveTextCases(ObjectShape shape, bool isReading, Func<Type, JsonContract> contractOf)
    {
        var cases = TypeMembers.CasesOf(shape.Type)
            .Where(type => type == typeof(string) || contractOf(type) is JsonStringContract)
            .ToList();
        var member = shape.Members.FirstOrDefault(member => member is { Info.Name: "Value", IsSent: true, CanAssign: true });
        if (cases is [] || member is null)
            return;

        foreach (var type in cases)
        {
            shape.Contract.Properties.Add(new AddedProperty(
                $"{Name}.{NameOf(type)}",
                type,
                union => member.GetValue(union) is var value && type.IsInstanceOfType(value) ? value : null,
                member.Replace));
        }

        if (isReading || member.Property.Converter != JsonValues.Untyped)
            return;

        // The converter for untyped values would warn that these cases lose their type.
        member.Property.Converter = new WritingConverter((writer, value, serializer) =>
        {
            if (cases.Exists(type => type.IsInstanceOfType(value)))
                JsonValues.Write(writer, value, serializer);
            else
                JsonValues.Untyped.WriteJson(writer, value, serializer);
        });
    }

    /// <summary>Leaves out the assembly, so a case that is renamed can state its former name as its stable name.</summary>
    private static string NameOf(Type type) => StableNames.DeclaredBy(type) is [var stable, ..] ? stable.Split(',')[0] : type.ToString();
}
