namespace HyperToken.Operations;

/// <summary>A subcommand of <c>hypertoken subscriptions</c>. The admin endpoint and Petabridge.Cmd offer the same ones.</summary>
/// <param name="Name">The word to type.</param>
/// <param name="Description">Describes it in a help text.</param>
internal sealed record SubscriptionVerb(string Name, string Description)
{
    /// <summary>The names of the arguments that follow a subscription's name.</summary>
    public const string IdArgument = "id", SinceArgument = "since";

    public static readonly SubscriptionVerb List = new("list", "Lists the named subscriptions and groups of all nodes.");
    public static readonly SubscriptionVerb Failed =
        new("failed", "Lists the parked and failing messages of a subscription.") { ShowsMessages = true };

    public static readonly SubscriptionVerb Show = new("show", "Shows a failed message with its cause and its content.")
    {
        ValueName = IdArgument,
        ShowsMessages = true,
    };

    public static readonly SubscriptionVerb Retry =
        new("retry", "Delivers a failed message again now, or all parked ones.") { ValueName = IdArgument, IsChange = true };

    public static readonly SubscriptionVerb Skip =
        new("skip", "Drops a failed message, or all parked ones.") { ValueName = IdArgument, IsChange = true };

    public static readonly SubscriptionVerb Rewind =
        new("rewind", "Moves a subscription's cursor to a point in time.") { ValueName = SinceArgument, IsChange = true };

    public static readonly SubscriptionVerb Delete =
        new("delete", "Deletes the cursor of a subscription that has no subscriber.") { IsChange = true };

    public static readonly SubscriptionVerb Purge =
        new("purge", "Deletes all messages of a durable topic, for all its subscriptions.") { IsChange = true };

    public static readonly IReadOnlyList<SubscriptionVerb> All = [List, Failed, Show, Retry, Skip, Rewind, Delete, Purge];

    public static string Names => string.Join(", ", All.Select(verb => verb.Name));

    /// <summary>
    /// The argument that follows the subscription's name: <see cref="IdArgument"/>, <see cref="SinceArgument"/>, or null for none.
    /// </summary>
    public string? ValueName { get; private init; }

    /// <summary>Whether the verb changes state, and so needs the permission for changes.</summary>
    public bool IsChange { get; private init; }

    /// <summary>Whether the answer has the content of messages, or the causes of their failures, which may quote it.</summary>
    public bool ShowsMessages { get; private init; }

    /// <summary>Whether it is refused while the subscription may run on a silent node, unless it is forced.</summary>
    public bool MayBeForced => this == Rewind || this == Delete;

    public static SubscriptionVerb? Find(string name) => All.FirstOrDefault(verb => verb.Name == name);
}
