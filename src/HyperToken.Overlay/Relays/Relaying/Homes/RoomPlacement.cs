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

    /// <summary>For this long, relays that have fallen silent together are taken for the other side of a partition.</summary>
    public static readonly TimeSpan PartitionTimeout = TimeSpan.FromMinutes(5);

    private readonly List<(Candidate Candidate, Instant Until)> _silent = [];
    private Candidate[] _candidates = [];
    private long _version = -1;

    /// <summary>Changes whenever the view may have changed.</summary>
    public long Version => relays.ViewVersion;

    public ulong ViewHash => Candidates.Aggregate(1UL, (hash, each) => hash + each.Profile.Start);

    public IEnumerable<RemoteRelay> Others => Candidates.Select(each => each.Relay).OfType<RemoteRelay>();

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
            _silent.RemoveAll(each => relays.Find(each.Candidate.Relay!.Id.Prefix)?.Profile is not null);
            var others = relays.All.Where(relay => relay.Profile?.HasRooms == true).Select(CandidateOf);
            return _candidates = [new Candidate(Relay: null, self.ToString(), own), .. others];
        }
    }

    public Homes HomesOf(string code)
    {
        var chosen = Choose(code, Candidates);
        RemoteRelay[] others = [.. chosen.Select(each => each.Relay).OfType<RemoteRelay>()];
        return new Homes(chosen[0].Relay, others, IncludesSelf: others.Length < chosen.Length);
    }

    /// <summary>Whether all homes of a room have fallen silent, so that nobody can tell whether it exists.</summary>
    public bool IsCutOff(string code) => _silent.Count >= HomeCount
        && Choose(code, [.. Candidates, .. _silent.Select(each => each.Candidate)]).All(home => !Candidates.Contains(home));

    public void OnSilent(RemoteRelay relay, Instant now)
    {
        if (relay.Profile?.HasRooms == true)
            _silent.Add((CandidateOf(relay), now + PartitionTimeout));
    }

    /// <summary>Forgets silent relays once their rooms have new homes, or at the time-out.</summary>
    public void Tick(Instant now)
    {
        var areReplaced = _silent.Count is > 0 and < HomeCount && own.SettledView == ViewHash && !Unsettled.Any();
        _silent.RemoveAll(each => areReplaced || each.Until <= now);
    }

    private static Candidate CandidateOf(RemoteRelay relay) => new(relay, relay.Id.ToString(), relay.Profile!);

    private static Candidate[] Choose(string code, Candidate[] candidates) =>
        Placement.Choose(code, candidates, HomeCount, static each => (each.Name, each.Profile.HasFolder, new RegionId(each.Profile.Region)));

    private sealed record Candidate(RemoteRelay? Relay, string Name, RelayProfile Profile);
}

/// <summary>The homes of a room.</summary>
/// <param name="First">The home that gives out seats, or null if that is this relay.</param>
/// <param name="Others">All homes but this relay.</param>
/// <param name="IncludesSelf">Whether this relay is a home.</param>
internal readonly record struct Homes(RemoteRelay? First, RemoteRelay[] Others, bool IncludesSelf);
