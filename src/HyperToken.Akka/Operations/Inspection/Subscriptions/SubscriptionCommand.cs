
using HyperToken.Common.UserInput;

namespace HyperToken.Operations;

/// <summary>A subcommand of <c>hypertoken subscriptions</c> with its arguments, as typed. Omitted arguments are empty.</summary>
/// <param name="Verb">The subcommand, such as <c>retry</c>.</param>
/// <param name="Name">
/// A subscription's name, its short hash from <see cref="SubscriptionSelector.ShortHashOf"/>, or the topic to purge.
/// </param>
/// <param name="Value">A message id or a time, if the verb takes one: see <see cref="SubscriptionVerb.ValueName"/>.</param>
/// <param name="Topic">Leaves out the subscriptions of other topics.</param>
/// <param name="Node">Leaves out the subscriptions of other nodes.</param>
internal sealed record SubscriptionCommand(SubscriptionVerb Verb, string Name, string Value, string Topic, string Node)
{
    public const int IdLength = 16;

    public const string ForceArgument = "force";

    public bool IsForced { get; init; }

    public bool IsForAllParked => Verb.IsChange && Value.Equals("all", StringComparison.OrdinalIgnoreCase);

    /// <summary>Its arguments under the names that they have in a URL.</summary>
    public IEnumerable<(string Name, string Value)> Parameters =>
        new (string Name, string Value)[] { ("name", Name), (Verb.ValueName ?? "", Value), ("topic", Topic), ("node", Node) }
            .Append((Name: ForceArgument, Value: IsForced ? "true" : ""))
            .Where(parameter => parameter.Value.Length > 0);

    /// <summary>
    /// Creates a command from its <see cref="Parameters"/>. The callback returns an empty string for a missing parameter.
    /// </summary>
    public static SubscriptionCommand Of(SubscriptionVerb verb, Func<string, string> parameter) =>
        new(verb, parameter("name"), verb.ValueName is { } valueName ? parameter(valueName) : "", parameter("topic"), parameter("node"))
        {
            IsForced = parameter(ForceArgument) == "true",
        };

    /// <summary>Validates the arguments without asking a node. Returns the error, or null.</summary>
    public string? FindError(DateTimeOffset now) => Verb.ValueName switch
    {
        _ when Verb == SubscriptionVerb.Purge && (Name.Length == 0 || Topic.Length + Node.Length > 0) =>
            $"'{Verb.Name}' takes the name of a durable topic, and no filter: it deletes the messages for all subscriptions.",
        _ when IsForced && !Verb.MayBeForced => $"'{Verb.Name}' cannot be forced; only rewind and delete can.",
        _ when Name.Length == 0 && Verb != SubscriptionVerb.List => $"'{Verb.Name}' needs the name of a subscription or a group.",
        SubscriptionVerb.IdArgument when !IsForAllParked && (Value.Length is 0 or > IdLength || !Value.All(char.IsAsciiHexDigit)) =>
            $"The id is '{Value}'; allowed: a prefix or suffix of its {IdLength} hexadecimal digits" +
            (Verb.IsChange ? ", or 'all' for all parked messages." : "."),
        SubscriptionVerb.SinceArgument when PastTime.TryParse(Value, now) is null =>
            $"The time is '{Value}'; allowed: {PastTime.AllowedFormats}.",

        // A mistyped year would otherwise drop the whole backlog.
        SubscriptionVerb.SinceArgument when PastTime.TryParse(Value, now) > now =>
            $"The time '{Value}' is in the future; times are in UTC. To drop the backlog, rewind to 0s.",
        _ => null,
    };
}
