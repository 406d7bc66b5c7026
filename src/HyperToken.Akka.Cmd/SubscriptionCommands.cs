using HyperToken.Common.UserInput;
using HyperToken.Operations;

namespace HyperToken.Commands;

/// <summary>Offers the verbs of <c>hypertoken subscriptions</c> as Petabridge.Cmd commands.</summary>
internal static class SubscriptionCommands
{
    private static readonly PaletteArgument Name = new("-n", "name", "The name of the subscription or the group, or its key.");
    private static readonly PaletteArgument Topic = new("-t", "topic", "Only subscriptions to this topic or pattern.", IsMandatory: false);
    private static readonly PaletteArgument Node = new("-o", "node", "Only subscriptions on this node.", IsMandatory: false);
    private static readonly PaletteArgument Force = new(
        "-f", SubscriptionCommand.ForceArgument, "true, to go on even if the subscription may run on a silent node.", IsMandatory: false);

    private static readonly PaletteArgument Id = new(
        "-i", SubscriptionVerb.IdArgument, "The first or the last digits of the message's id.");
    private static readonly PaletteArgument IdOrAll = Id with { Help = $"{Id.Help} For all parked messages: all." };
    private static readonly PaletteArgument DurableTopic = new("-n", "name", "The durable topic or pattern, as it is declared.");
    private static readonly PaletteArgument Since = new("-s", SubscriptionVerb.SinceArgument, $"The time: {PastTime.AllowedFormats}.");

    /// <param name="peer">The argument that chooses the peer.</param>
    public static IEnumerable<PaletteCommand> All(PaletteArgument peer) =>
        from verb in SubscriptionVerb.All
        let arguments = (PaletteArgument[])[.. ArgumentsOf(verb), peer]
        let name = verb == SubscriptionVerb.List ? SubscriptionsQuery.QueryName : verb.Name
        select new PaletteCommand(name, verb.Description, arguments, invocation => RunAsync(verb, arguments, invocation))
        {
            IsRestricted = verb.IsChange || verb.ShowsMessages,
        };

    private static PaletteArgument[] ArgumentsOf(SubscriptionVerb verb) =>
        verb == SubscriptionVerb.Purge ? [DurableTopic]
        : verb.MayBeForced ? [.. NeededBy(verb), Topic, Node, Force]
        : [.. NeededBy(verb), Topic, Node];

    private static PaletteArgument[] NeededBy(SubscriptionVerb verb) => verb.ValueName switch
    {
        SubscriptionVerb.IdArgument => [Name, verb.IsChange ? IdOrAll : Id],
        SubscriptionVerb.SinceArgument => [Name, Since],
        _ => verb == SubscriptionVerb.List ? [] : [Name],
    };

    private static Task<object> RunAsync(SubscriptionVerb verb, PaletteArgument[] arguments, CommandInvocation invocation)
    {
        var command = SubscriptionCommand.Of(
            verb, name => Array.Find(arguments, each => each.Name == name) is { } argument ? invocation.ValueOf(argument.Switch) : "");
        return new SubscriptionsQuery(invocation.Peer).RunAsync(command, CancellationToken.None);
    }
}
