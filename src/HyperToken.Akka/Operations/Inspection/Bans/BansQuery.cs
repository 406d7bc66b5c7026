using HyperToken.Inspection;
using HyperToken.Overlay.Identity;

namespace HyperToken.Operations;

/// <summary>Lists a peer's bans.</summary>
internal sealed class BansQuery(HyperTokenPeer peer) : IInspectionQuery
{
    public const string QueryName = "bans";

    public HyperTokenPeer Peer => peer;

    public string Name => QueryName;

    public string Does => "the peers that it has banned, and for how much longer";

    public async Task<object> AnswerAsync(string argument, CancellationToken stop)
    {
        if (argument.Length > 0)
            throw new InspectionException($"'{Name}' takes no argument, but '{argument}' was given.");

        var report = await peer.InspectAsync().ConfigureAwait(false);
        return new BansView(peer.Id.ToString(), [.. report.Validation.Bans.Select(BanView.Of)]);
    }
}

/// <summary>The answer to <c>bans</c>.</summary>
/// <param name="Id">The id of the asked peer.</param>
/// <param name="Bans">All its bans, the one that ends first at the top.</param>
internal sealed record BansView(string Id, IReadOnlyList<BanView> Bans);

/// <summary>Shows one ban.</summary>
/// <param name="Peer">The id of the banned peer.</param>
/// <param name="SecondsLeft">The time until the ban ends, rounded up.</param>
internal sealed record BanView(string Peer, long SecondsLeft)
{
    public static BanView Of((PeerId Peer, TimeSpan Left) ban) => new(ban.Peer.ToString(), (long)Math.Ceiling(ban.Left.TotalSeconds));
}
