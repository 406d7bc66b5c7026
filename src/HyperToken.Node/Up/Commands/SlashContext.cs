using HyperToken.Node.Up.Broadcasts;

namespace HyperToken.Node.Up.Commands;

/// <summary>The state of <c>hypertoken up</c> that an <see cref="ISlashCommand"/> can access.</summary>
/// <param name="Network">The peers.</param>
/// <param name="Totals">The totals over the broadcasts that have finished.</param>
internal sealed record SlashContext(UpNetwork Network, BroadcastTotals Totals)
{
    public UpChannels Channels { get; } = new(Network);
}
