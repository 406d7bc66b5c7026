using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Keepers;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Chooses the <i>homes</i> of each room: the relays that hold it even without a client. It chooses from this relay's <i>view</i>, the
/// relays that it knows. Different views cost time or copies, never a room.
/// </summary>
internal sealed class RoomPlacement(PeerId self, RelayProfile own, RemoteRelayList relays)
{
    public const int HomeCount = 3;

    private Candidate[] _candidates = [];
    private long _version = -1;

    /// <summary>Changes whenever the view may have changed.</summary>
    public long Version => relays.ViewVersion;

    public bool IsDraining => own.IsDraining;

    /// <summary>Whether this relay ranks as one with a folder.</summary>
    public bool OffersFolder => own.HasFolder;

    /// <summary>Whether any relay in the view has a folder that works.</summary>
    public bool HasAnyFolder => own.HasFolder || Others.Any(relay => relay.Profile!.HasFolder);

    public ulong ViewHash => Candidates.Aggregate(1UL, (hash, each) => hash + each.Profile.Start);

    public IEnumerable<RemoteRelay> Others => relays.All.Where(relay => relay.Profile?.HasRooms == true);

    /// <summary>The other relays that can be homes.</summary>
    public IEnumerable<RemoteRelay> Staying => Others.Where(relay => !relay.Profile!.IsDraining);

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
            Candidate[] others = [.. Staying.Select(CandidateOf)];
            return _candidates = IsDraining && others.Length > 0 ? others : [new Candidate(Relay: null, self.ToString(), own), .. others];
        }
    }

    public Homes HomesOf(string code)
    {
        var chosen = Choose(code, Candidates);
        RemoteRelay[] others = [.. chosen.Select(each => each.Relay).OfType<RemoteRelay>()];
        return new Homes(chosen[0].Relay, others, IncludesSelf: others.Length < chosen.Length);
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
