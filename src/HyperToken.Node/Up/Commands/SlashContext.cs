using HyperToken.Node.Up.Broadcasts;

namespace HyperToken.Node.Up.Commands;

/// <summary>The state of the run that commands can access.</summary>
/// <param name="Network">The peers.</param>
/// <param name="Totals">The broadcasts reported so far.</param>
internal sealed record SlashContext(UpNetwork Network, BroadcastTotals Totals);
