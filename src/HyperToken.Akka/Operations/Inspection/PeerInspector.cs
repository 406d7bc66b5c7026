using System.Diagnostics;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Records;

namespace HyperToken.Operations;

/// <summary>
/// Answers queries about one running peer. Each call asks the peer anew, and fails with a <see cref="PeerUnavailableException"/> or an
/// <see cref="Akka.Actor.AskTimeoutException"/> if the peer does not respond. Any thread may use it.
/// </summary>
internal sealed class PeerInspector
{
    private readonly HyperTokenPeer _peer;

    /// <summary>Makes an inspector for a peer.</summary>
    public PeerInspector(HyperTokenPeer peer)
    {
        ArgumentNullException.ThrowIfNull(peer);
        _peer = peer;
    }

    /// <summary>Shows who the peer is, and its place in the network.</summary>
    public async Task<PeerView> PeerAsync() => PeerView.Of(await _peer.InspectAsync().ConfigureAwait(false));

    /// <summary>Shows its routing table.</summary>
    public async Task<TableView> TableAsync() => TableView.Of(await _peer.InspectAsync().ConfigureAwait(false));

    /// <summary>Shows its links.</summary>
    public async Task<LinksView> LinksAsync() => LinksView.Of(await _peer.InspectAsync().ConfigureAwait(false));

    /// <summary>Shows its role, and its supernodes or leaves.</summary>
    public async Task<RoleView> RolesAsync() => RoleView.Of(await _peer.InspectAsync().ConfigureAwait(false));

    /// <summary>Shows its counters.</summary>
    public async Task<StatsView> StatsAsync() => StatsView.Of(await _peer.InspectAsync().ConfigureAwait(false));

    /// <summary>
    /// Searches for a peer. If no peer with that id can be dialled, it looks for the record that a leaf would have published.
    /// </summary>
    public async Task<LookupView> LookupAsync(PeerId target)
    {
        var start = Stopwatch.GetTimestamp();
        var result = await _peer.FindNodeAsync(target).ConfigureAwait(false);
        LocateResult? located = result.Found ? null : await _peer.LocateAsync(target).ConfigureAwait(false);
        return new LookupView(
            target.ToString(),
            _peer.Id.ToString(),
            result.Found || located is { Found: true },
            result.Queries,
            result.Rounds,
            result.Failures,
            result.Exhausted,
            ViewFormat.Milliseconds(Stopwatch.GetElapsedTime(start)),
            ViewFormat.Ids(result.Closest))
        {
            Address = result.Found ? ViewFormat.AddressOf(result.Closest[0]) : null,
            Supernodes = located is { Found: true } ? ViewFormat.Ids(located.Supernodes) : null,
        };
    }
}
