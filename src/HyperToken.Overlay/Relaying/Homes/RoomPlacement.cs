using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Keepers;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>
/// Chooses the <i>homes</i> of each room: the relays that hold it even without a client. It chooses from this relay's <i>view</i>, the
/// relays that it knows. Different views cost time or copies, never a room.
/// </summary>
internal sealed class RoomPlacement(PeerId self, RelayProfile own, RemoteRelayList relays)
{
    public const int HomeCount = 3;

    /// <summary>For this long, relays that have gone together are expected back, from a partition or a restart.</summary>
    public static readonly TimeSpan PartitionTimeout = TimeSpan.FromMinutes(5);

    /// <summary>The relays that have gone, and whose rooms may not have new homes yet.</summary>
    private readonly List<(Candidate Candidate, Instant Until)> _lost = [];
    private Candidate[] _candidates = [];

    /// <summary>The last view in which every room was at its homes.</summary>
    private Candidate[] _settled = [];
    private (int Count, Instant Until) _expected;
    private long _version = -1;

    /// <summary>Changes whenever the view may have changed.</summary>
    public long Version => relays.ViewVersion;

    public bool IsLeaving => own.IsLeaving;

    /// <summary>Whether this relay ranks as one with a folder.</summary>
    public bool OffersFolder => own.HasFolder;

    /// <summary>The number of relays over which the rooms are spread, including those that are expected back.</summary>
    public int Spread => Math.Max(_expected.Count, _settled.Length);

    public ulong ViewHash => Candidates.Aggregate(1UL, (hash, each) => hash + each.Profile.Start);

    public IEnumerable<RemoteRelay> Others => relays.All.Where(relay => relay.Profile?.HasRooms == true);

    /// <summary>The other relays that can be homes.</summary>
    public IEnumerable<RemoteRelay> Staying => Others.Where(relay => !relay.Profile!.IsLeaving);

    /// <summary>The relays that may have a room which its homes lack.</summary>
    public IEnumerable<RemoteRelay> Unsettled
    {
        get
        {
            var view = ViewHash;
            return Others.Where(relay => relay.Profile!.SettledView != view);
        }
    }

    private Candidate[] Candidates
    {
        get
        {
            if (_version == Version)
                return _candidates;

            _version = Version;
            _lost.RemoveAll(each => relays.Find(each.Candidate.Relay!.Id.Prefix)?.Profile is not null);
            Candidate[] others = [.. Staying.Select(CandidateOf)];
            return _candidates = IsLeaving && others.Length > 0 ? others : [new Candidate(Relay: null, self.ToString(), own), .. others];
        }
    }

    public Homes HomesOf(string code)
    {
        var chosen = Choose(code, Candidates);
        RemoteRelay[] others = [.. chosen.Select(each => each.Relay).OfType<RemoteRelay>()];
        return new Homes(chosen[0].Relay, others, IncludesSelf: others.Length < chosen.Length);
    }

    /// <summary>Whether all homes of a room may be missing, so that nobody can tell whether it exists.</summary>
    public bool IsCutOff(string code)
    {
        if (Candidates.Length + HomeCount <= _expected.Count)
            return true;

        Candidate[] lost = [.. _lost.Select(each => each.Candidate)];
        return lost.Length >= HomeCount && Choose(code, [.. lost.UnionBy(_settled, each => each.Name)]).All(lost.Contains);
    }

    /// <summary>Expects the <see cref="Spread"/> from before a restart. A bootstrap relay has no other hint that it is not alone.</summary>
    public void Expect(int relayCount, Instant now) => _expected = (relayCount, now + PartitionTimeout);

    public void OnRemoved(RemoteRelay relay, Instant now)
    {
        if (relay is { Profile.HasRooms: true, HasHandedOver: false })
            _lost.Add((CandidateOf(relay), now + PartitionTimeout));
    }

    /// <summary>Stops expecting relays once their rooms have new homes, or at the time-out.</summary>
    public void Tick(Instant now)
    {
        _lost.RemoveAll(each => each.Until <= now);
        if (_expected.Until <= now || Candidates.Length >= _expected.Count)
            _expected = default;
        if (own.SettledView != ViewHash || _lost.Count >= HomeCount || Unsettled.Any() || IsLeaving)
            return;

        // A relay that has not met the others yet has none of their rooms.
        _settled = Others.Any() ? Candidates : [];
        _lost.Clear();
    }

    private static Candidate CandidateOf(RemoteRelay relay) => new(relay, relay.Id.ToString(), relay.Profile!);

    private static Candidate[] Choose(string code, Candidate[] candidates) =>
        Placement.Choose(code, candidates, HomeCount, each => (each.Name, each.Profile.HasFolder, new RegionId(each.Profile.Region)));

    private sealed record Candidate(RemoteRelay? Relay, string Name, RelayProfile Profile);
}

/// <summary>The homes of a room.</summary>
/// <param name="First">The home that gives out seats, or null if that is this relay.</param>
/// <param name="Others">All homes but this relay.</param>
/// <param name="IncludesSelf">Whether this relay is a home.</param>
internal readonly record struct Homes(RemoteRelay? First, RemoteRelay[] Others, bool IncludesSelf);
