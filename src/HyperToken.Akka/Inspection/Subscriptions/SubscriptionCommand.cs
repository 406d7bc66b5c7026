using HyperToken.UserInput;

namespace HyperToken.Inspection;

/// <summary>A verb with its arguments, as an operator has typed them. Those that were left out are empty.</summary>
/// <param name="Verb">The verb.</param>
/// <param name="Name">The name or the key of a subscription.</param>
/// <param name="Value">The id or the time, if the verb <see cref="SubscriptionVerb.ValueName"/> one.</param>
/// <param name="Topic">Leaves out the subscriptions of other topics.</param>
/// <param name="Node">Leaves out the subscriptions of other nodes.</param>
internal sealed record SubscriptionCommand(SubscriptionVerb Verb, string Name, string Value, string Topic, string Node)
{
    public const int IdLength = 16;

    /// <summary>Whether it is about all parked messages.</summary>
    public bool IsForAll => Verb.IsChange && Value.Equals("all", StringComparison.OrdinalIgnoreCase);

    /// <summary>Its arguments under the names that they have in a URL.</summary>
    public IEnumerable<(string Name, string Value)> Parameters =>
        new (string Name, string Value)[] { ("name", Name), (Verb.ValueName ?? "", Value), ("topic", Topic), ("node", Node) }
            .Where(parameter => parameter.Value.Length > 0);

    /// <summary>Reads the <see cref="Parameters"/>. The function returns an empty text for one that is missing.</summary>
    public static SubscriptionCommand Of(SubscriptionVerb verb, Func<string, string> parameter) =>
        new(verb, parameter("name"), verb.ValueName is { } takes ? parameter(takes) : "", parameter("topic"), parameter("node"));

    /// <summary>Validates the arguments without asking a node. Returns the error, or null.</summary>
    public string? FindError(DateTimeOffset now) => Verb.ValueName switch
    {
        _ when Name.Length == 0 && Verb != SubscriptionVerb.List => $"'{Verb.Name}' needs the name of a subscription or a group.",
        SubscriptionVerb.Id when !IsForAll && (Value.Length is 0 or > IdLength || !Value.All(char.IsAsciiHexDigit)) =>
            $"The id is '{Value}'; allowed: the first or the last of its {IdLength} hexadecimal digits" +
            (Verb.IsChange ? ", or 'all' for all parked messages." : "."),
        SubscriptionVerb.Since when PastTime.TryParse(Value, now) is null => $"The time is '{Value}'; allowed: {PastTime.Allowed}.",

        // A mistyped year would otherwise drop the whole backlog.
        SubscriptionVerb.Since when PastTime.TryParse(Value, now) > now =>
            $"The time '{Value}' is in the future; times are in UTC. To drop the backlog, rewind to 0s.",
        _ => null,
    };
}
