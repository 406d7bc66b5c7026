using System.Collections.Immutable;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Validation;

/// <summary>The peers that the application has banned, each until a time. It is immutable, so any thread may read it.</summary>
internal sealed class BanList
{
    public const int MaxBans = 10_000;

    public static readonly TimeSpan MaxDuration = TimeSpan.FromDays(366);

    private readonly ImmutableDictionary<PeerId, Instant> _ends;

    private BanList(ImmutableDictionary<PeerId, Instant> ends) => _ends = ends;

    public static BanList Empty { get; } = new(ImmutableDictionary<PeerId, Instant>.Empty);

    public bool IsEmpty => _ends.IsEmpty;

    public bool Contains(in PeerId peer, Instant now) => !_ends.IsEmpty && _ends.TryGetValue(peer, out var end) && now < end;

    /// <summary>Returns the end of a ban that the list <see cref="Contains"/>.</summary>
    public Instant EndOf(in PeerId peer) => _ends[peer];

    /// <summary>Whether a ban applies to one of the application's broadcasts. That of a relay spares its clients.</summary>
    public bool Covers(EnvelopeBody message, Instant now) => message.ClientId is null && Contains(message.Origin, now);

    /// <summary>Whether a ban applies to a direct message. Topics, rooms and status pass, because other nodes depend on them.</summary>
    public bool CoversDirect(EnvelopeBody message, Instant now) =>
        Covers(message, now)
        && message.Type is not (InternalMessageTypes.Topic or InternalMessageTypes.Relay or InternalMessageTypes.Status);

    /// <summary>Lists the bans that hold, with the time that each has left, shortest first.</summary>
    public IEnumerable<(PeerId Peer, TimeSpan Left)> At(Instant now) =>
        _ends.Where(ban => now < ban.Value).OrderBy(ban => ban.Value).Select(ban => (ban.Key, ban.Value - now));

    /// <summary>Adds a ban, or replaces that of the same peer. Returns null if the list is full.</summary>
    public BanList? With(in PeerId peer, Instant end, Instant now)
    {
        var ends = _ends.Count < MaxBans ? _ends : _ends.RemoveRange(_ends.Where(ban => ban.Value <= now).Select(ban => ban.Key));
        return ends.Count < MaxBans || ends.ContainsKey(peer) ? new BanList(ends.SetItem(peer, end)) : null;
    }

    public BanList Without(in PeerId peer) => new(_ends.Remove(peer));
}
