using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace HyperToken.Serialization;

/// <summary>Reads the properties that the extended form adds to an object.</summary>
internal static class AddedProperties
{
    private const string Converted = "$json";

    public static void AddTo(StoredObject shape)
    {
        var members = shape.Members.Where(member => member is { IsSent: true, CanAssign: true }).ToList();
        if (shape.NeedsConverter && shape.Type.IsDefined(typeof(JsonConverterAttribute), inherit: false))
            ConvertObject(shape);

        AddedProperty[] added =
            [.. members.SelectMany(ConversionOf), .. members.SelectMany(each => CasesOf(shape.Type, each)), ZerosOf(members)];
        Array.ForEach(added, shape.Contract.Properties.Add);
    }

    /// <summary>Akka.NET omits <c>false</c>, 0 and null, so a member's initializer would win. This property names such members.</summary>
    private static AddedProperty ZerosOf(List<StoredMember> members) => new("$defaults", typeof(string), (target, names) =>
    {
        foreach (var member in members.IntersectBy(((string)names).Split(','), member => member.Property.PropertyName))
        {
            var isStruct = member.Type.IsValueType && Nullable.GetUnderlyingType(member.Type) is null;
            var zero = isStruct ? RuntimeHelpers.GetUninitializedObject(member.Type) : null;

            // A setter may refuse the default, or record that it was called.
            if (!RuntimeHelpers.Equals(member.GetValue(target), zero))
                member.SetValue(target, zero);
        }
    });

    /// <summary>The cases of a C# union that look like text have a property of their own type.</summary>
    private static IEnumerable<AddedProperty> CasesOf(Type union, StoredMember member) =>
        TypeMembers.CasesOf(union).Distinct().Where(_ => member.Info.Name == "Value").Select(type => new AddedProperty(
            $"$case.{(StableNames.DeclaredBy(type) is [var stable, ..] ? stable.Split(',')[0] : type)}", type, member.Replace));

    /// <summary>A member with hidden state was also written by its converter for System.Text.Json.</summary>
    private static IEnumerable<AddedProperty> ConversionOf(StoredMember member)
    {
        if (member.Info.GetCustomAttribute<JsonConverterAttribute>() is not { } attribute)
            yield break;

        var options = new Lazy<JsonSerializerOptions>(() => new(JsonSerializerOptions.Web)
        {
            Converters = { attribute.CreateConverter(member.Type) ?? (JsonConverter)Activator.CreateInstance(attribute.ConverterType!)! },
        });
        yield return new AddedProperty(
            $"{Converted}.{member.Property.PropertyName}",
            typeof(string),
            (target, json) => member.Replace(target, JsonSerializer.Deserialize((string)json, member.Type, options.Value)));
    }

    /// <summary>All members become parameters, so that Json.NET assigns none to the converter's result, which may be a singleton.</summary>
    private static void ConvertObject(StoredObject shape)
    {
        var contract = shape.Contract;
        var construct = contract.OverrideCreator;
        var count = contract.CreatorParameters.Count;
        var assigned = shape.Assigned.ToArray();
        var added = new AddedProperty(Converted, typeof(string));
        contract.Properties.Add(added);
        foreach (var property in assigned.Select(member => member.Property).Append(added))
            contract.CreatorParameters.Add(property);

        contract.OverrideCreator = arguments =>
        {
            if (arguments[^1] is string json)
                return JsonSerializer.Deserialize(json, shape.Type, JsonSerializerOptions.Web)!;

            var created = construct?.Invoke(arguments[..count]) ?? throw new SerializationException($"{shape.Type} has no {Converted}.");
            foreach (var (member, value) in assigned.Zip(arguments[count..]).Where(each => each.Second is not null))
                member.SetValue(created, value);

            return created;
        };
    }
}
