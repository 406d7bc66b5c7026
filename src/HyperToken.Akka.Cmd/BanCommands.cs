using HyperToken.Inspection;
using HyperToken.Operations;

namespace HyperToken.Commands;

/// <summary>Offers <c>hypertoken ban</c> and its <c>--undo</c> as Petabridge.Cmd commands.</summary>
internal static class BanCommands
{
    private const string BanHelp = "Makes this peer alone drop the application's broadcasts of another, for a time or until it stops. "
        + "The other's topics, direct messages and relayed pages still arrive.";

    private static readonly PaletteArgument Id = new("-i", "id", $"The other peer: {IdPrefix.Allowed}.");

    private static readonly PaletteArgument Duration = new(
        "-d", "duration", $"{BanDuration.Allowed}. By default {BanDuration.Format(BanDuration.DefaultSeconds)}.", IsMandatory: false);

    /// <param name="peer">The argument that chooses the peer.</param>
    public static IEnumerable<PaletteCommand> All(PaletteArgument peer) =>
    [
        new("ban", BanHelp, [Id, Duration, peer], BanAsync) { IsRestricted = true },
        new("undo-ban", "Ends one of this peer's bans.", [Id, peer], UndoAsync) { IsRestricted = true },
    ];

    private static async Task<object> BanAsync(CommandInvocation invocation)
    {
        var change = await new BanEditor(invocation.Peer).BanAsync(IdIn(invocation), SecondsIn(invocation)).ConfigureAwait(false);
        return change.ToLines();
    }

    private static async Task<object> UndoAsync(CommandInvocation invocation)
    {
        var change = await new BanEditor(invocation.Peer).UndoAsync(IdIn(invocation)).ConfigureAwait(false);
        return change.ToLines();
    }

    private static IdPrefix IdIn(CommandInvocation invocation)
    {
        var text = invocation.ValueOf(Id.Switch);
        return IdPrefix.TryParse(text) ?? throw new InspectionException($"The id is '{text}'; allowed: {IdPrefix.Allowed}.");
    }

    private static int SecondsIn(CommandInvocation invocation)
    {
        var text = invocation.ValueOf(Duration.Switch);
        if (text.Length == 0)
            return BanDuration.DefaultSeconds;

        return BanDuration.TryParse(text) ?? throw new InspectionException($"The duration is '{text}'; allowed: {BanDuration.Allowed}.");
    }
}
