using HyperToken.Overlay.Identity;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Peers;

/// <summary>The hostile peers of a simulation. They collude, so each knows all the others.</summary>
internal sealed class HostilePeers
{
    // These distinguish the two independent random draws for each peer.
    private const ulong HostilityDraw = 0;
    private const ulong ConductDraw = 1;

    private static readonly HostileConduct[] WithBroadcasts = [HostileConduct.Drop, HostileConduct.Delay, HostileConduct.Claim];

    private readonly bool[] _isHostile;
    private readonly Dictionary<PeerId, Contact> _contacts = [];
    private readonly Lazy<ClosestPeers> _closest;
    private readonly HostileConduct _conduct;
    private readonly ulong _seed;

    /// <summary>Picks the hostile peers at random. The first peer is always honest, because it is the bootstrap peer.</summary>
    public HostilePeers(HostileOptions options, ulong seed, int peers)
    {
        _conduct = options.Conduct;
        _seed = seed ^ StatelessRandom.Salt("hostile");
        var below = StatelessRandom.Threshold(options.Share);
        _isHostile = new bool[peers];
        for (var i = 1; i < peers; i++)
            _isHostile[i] = StatelessRandom.Bits(_seed, (ulong)i, HostilityDraw) < below;

        _closest = new Lazy<ClosestPeers>(() => new ClosestPeers(_contacts.Keys));
    }

    /// <summary>
    /// Creates a peer's contact record, and remembers it if the peer is hostile. Addresses matter only if the hostile peers share a subnet.
    /// </summary>
    public Contact CreateContact(int peer, PeerId id)
    {
        var contact = !_conduct.HasFlag(HostileConduct.Crowd) ? new Contact(id)
            : _isHostile[peer] ? new Contact(id, $"ws://8.8.8.8:{peer % 65_536}")
            : new Contact(id, $"ws://{16 + ((peer >> 16) % 64)}.{(peer >> 8) & 255}.{peer & 255}.1:3000");
        if (_isHostile[peer])
            _contacts.Add(id, contact);

        return contact;
    }

    public bool Contains(int peer) => _isHostile[peer];

    /// <summary>
    /// Returns what a hostile peer does with broadcasts, or 0 if it forwards them honestly, and whether it lies in lookups.
    /// </summary>
    public (HostileConduct WithBroadcasts, bool Lies) ConductOf(int peer)
    {
        var chosen = Array.FindAll(WithBroadcasts, conduct => _conduct.HasFlag(conduct));
        return (
            chosen.Length == 0 ? 0 : chosen[StatelessRandom.Below(StatelessRandom.Bits(_seed, (ulong)peer, ConductDraw), chosen.Length)],
            _conduct.HasFlag(HostileConduct.Lie));
    }

    /// <summary>Returns the hostile peers closest to an id, without the one that is asked.</summary>
    public Contact[] ClosestTo(PeerId target, int count, PeerId except) =>
        [.. _closest.Value.Of(target, count, except).Select(id => _contacts[id])];
}
