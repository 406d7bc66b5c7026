using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace HyperToken.Serialization;

/// <summary>Akka.NET omits <c>false</c>, 0 and null even from members without which Json.NET refuses to read the message.</summary>
internal static class RequiredMembers
{
    public static void WriteAlways(ObjectShape shape)
    {
        foreach (var member in shape.Members.Where(member => member.IsSent))
        {
            var required = RequirementOf(member.Property, shape.Contract);
            if (required is not (Required.Always or Required.AllowNull))
                continue;

            member.Property.DefaultValueHandling = DefaultValueHandling.Include;
            if (required == Required.AllowNull)
                member.Property.NullValueHandling = NullValueHandling.Include;
            else
                shape.Contract.OnSerializingCallbacks.Add((target, _) => WarnIfNull(member, target));
        }
    }

    private static Required RequirementOf(JsonProperty property, JsonObjectContract contract)
    {
        if (contract.CreatorParameters.GetClosestMatchProperty(property.PropertyName!) is { IsRequiredSpecified: true } parameter)
            return parameter.Required;

        return property.IsRequiredSpecified ? property.Required : contract.ItemRequired ?? Required.Default;
    }

    private static void WarnIfNull(JsonMember member, object target)
    {
        if (member.GetValue(target) is null)
            MessageWriter.Current.Warn(target.GetType(), ExactJson.Unreadable, $"its required member {member.Info.Name} is null.");
    }
}
