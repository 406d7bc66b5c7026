using System.Reflection;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace HyperToken.Serialization;

/// <summary>
/// Uses System.Text.Json's <c>[JsonConverter]</c> where a copy of the members falls short. Other converters are left out, because one that
/// was written for HTTP responses may round or mask. The members are still written, for earlier releases.
/// </summary>
internal static class WebConverters
{
    private const string Name = "$json";

    public static void Apply(ObjectShape shape, bool isReading, Func<Type, bool> needsConverter)
    {
        foreach (var member in shape.Members.Where(member => member is { IsSent: true, CanAssign: true, Property.Converter: null }))
        {
            var type = Nullable.GetUnderlyingType(member.Type) ?? member.Type;
            if (member.Info.GetCustomAttribute<JsonConverterAttribute>() is { } attribute && needsConverter(type))
                ConvertMember(shape, member, attribute, isReading);
        }

        if (shape is { NeedsConverter: true, ChoosesConstructor: true }
            && shape.Type.IsDefined(typeof(JsonConverterAttribute), inherit: false))
            ConvertObject(shape, isReading);
    }

    private static void ConvertMember(ObjectShape shape, JsonMember member, JsonConverterAttribute attribute, bool isReading)
    {
        var options = new Lazy<JsonSerializerOptions>(() => new(JsonSerializerOptions.Web)
        {
            Converters = { attribute.CreateConverter(member.Type) ?? (JsonConverter)Activator.CreateInstance(attribute.ConverterType!)! },
        });
        shape.Contract.Properties.Add(new AddedProperty(
            $"{Name}.{member.Property.PropertyName}",
            typeof(string),
            target => member.GetValue(target) is { } value ? TryWrite(value, member.Type, options) : null,
            (target, json) => member.Replace(target, JsonSerializer.Deserialize((string)json, member.Type, options.Value))));
        if (!isReading)
            ObjectShape.MakeSkippable(member, reportsLosses: false);
    }

    private static void ConvertObject(ObjectShape shape, bool isReading)
    {
        var contract = shape.Contract;
        var options = new Lazy<JsonSerializerOptions>(JsonSerializerOptions.Web);
        var added = new AddedProperty(Name, typeof(string), value => TryWrite(value, shape.Type, options));
        contract.Properties.Add(added);
        shape.LostFields.Clear();
        if (!isReading)
            return;

        // All members become parameters, so that Json.NET assigns none to the converter's result, which may be a singleton.
        var construct = contract.OverrideCreator;
        var count = contract.CreatorParameters.Count;
        var assigned = shape.Assigned.ToArray();
        foreach (var property in assigned.Select(member => member.Property).Append(added))
            contract.CreatorParameters.Add(property);

        contract.OverrideCreator = arguments =>
        {
            if (arguments[^1] is string json)
                return JsonSerializer.Deserialize(json, shape.Type, options.Value)!;

            var created = construct?.Invoke(arguments[..count]) ?? throw new SerializationException($"{shape.Type} has no {Name}.");
            foreach (var (member, value) in assigned.Zip(arguments[count..]).Where(each => each.Second is not null))
                member.SetValue(created, value);

            return created;
        };
    }

    private static string? TryWrite(object value, Type type, Lazy<JsonSerializerOptions> options)
    {
        try
        {
            return JsonSerializer.Serialize(value, type, options.Value);
        }
        catch (Exception cause)
        {
            // A converter for requests may only read.
            MessageWriter.Current.Warn(type, "arrives without its private fields, because its JsonConverter throws", cause.Message);
            return null;
        }
    }
}
