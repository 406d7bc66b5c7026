using HyperToken.Inspection;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;
using HyperToken.Storage;

namespace HyperToken.Operations;

/// <summary>Begins and ends a peer's bans for an operator, who may know only the beginning of an id.</summary>
internal sealed class BanEditor(HyperTokenPeer peer)
{
    /// <exception cref="InspectionException">The id is unknown, ambiguous or the peer's own, or the ban cannot be kept.</exception>
    public async Task<BanChange> BanAsync(IdPrefix id, int seconds)
    {
        var report = await peer.InspectAsync().ConfigureAwait(false);
        var target = id.Resolve(KnownIn(report))
            ?? throw new InspectionException($"Peer {peer.Id.ShortId} knows no id that begins with {id.Digits}; give the full id.");
        if (target == peer.Id)
            throw new InspectionException($"{id.Digits} is the asked peer itself; ask the peers that should ban it.");

        try
        {
            await peer.BanAsync(target, TimeSpan.FromSeconds(seconds)).ConfigureAwait(false);
        }
        catch (Exception refused) when (refused is ArgumentException or BanFileException)
        {
            throw new InspectionException(refused.Message);
        }

        return new BanChange(peer.Id.ToString(), target.ToString(), seconds, WasBanned: BannedIn(report).Contains(target))
        {
            IsSaved = peer.SavesBans,
        };
    }

    /// <summary>Ends a ban. It is no error if there is none, because it may have run out a moment ago.</summary>
    /// <exception cref="InspectionException">The digits match several bans, or the file of bans cannot be written.</exception>
    public async Task<BanChange> UndoAsync(IdPrefix id)
    {
        var report = await peer.InspectAsync().ConfigureAwait(false);
        if (id.Resolve(BannedIn(report)) is not { } target)
            return new BanChange(peer.Id.ToString(), id.Digits, Seconds: 0, WasBanned: false);

        try
        {
            var wasBanned = await peer.UnbanAsync(target).ConfigureAwait(false);
            return new BanChange(peer.Id.ToString(), target.ToString(), Seconds: 0, wasBanned);
        }
        catch (BanFileException unsaved)
        {
            throw new InspectionException(unsaved.Message);
        }
    }

    private static IEnumerable<PeerId> BannedIn(PeerReport report) => report.Validation.Bans.Select(ban => ban.Peer);

    private static IEnumerable<PeerId> KnownIn(PeerReport report)
    {
        var table = report.Table.Closest(report.Self.Id, report.Table.Count);
        return table.Concat(report.Links).Append(report.Self).Select(contact => contact.Id).Concat(BannedIn(report));
    }
}
