using System.Collections.Concurrent;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;

namespace HyperToken.Simulation.Validation;

/// <summary>The bans of the simulated applications. They are fixed in advance, so any worker may read them.</summary>
internal sealed class SimulatedBans(IReadOnlyList<SimulatedBan> bans, Contact[] contacts)
{
    private readonly ILookup<int, SimulatedBan> _byPeer = bans.ToLookup(ban => ban.By);

    public IReadOnlyList<SimulatedBan> All => bans;

    /// <summary>The bans during which a message of the banned peer was delivered.</summary>
    public ConcurrentQueue<SimulatedBan> Broken { get; } = [];

    public bool Holds(int by, int banned, Instant now) => Find(by, banned)?.HoldsAt(now) == true;

    public SimulatedBan? Find(int by, int banned) => _byPeer[by].FirstOrDefault(ban => ban.Banned == banned);

    /// <summary>Returns what a peer's application has asked for so far. A restarted peer reads the same from its file.</summary>
    public BanList ListOf(int peer, Instant now) => _byPeer[peer].Where(ban => ban.HoldsAt(now)).Aggregate(
        BanList.Empty, (list, ban) => list.With(contacts[ban.Banned].Id, ban.IsUndone ? Instant.Never : ban.Until, now)!);

    public void OnDelivered(int peer, int origin, Instant now)
    {
        if (Find(peer, origin) is { } ban && ban.HoldsAt(now) && now > ban.From)
            Broken.Enqueue(ban);
    }
}

/// <summary>One peer's ban of another, both by their index.</summary>
/// <param name="By">The peer that bans.</param>
/// <param name="Banned">The other.</param>
/// <param name="From">The start.</param>
/// <param name="Until">The end, which may be <see cref="Instant.Never"/>.</param>
/// <param name="IsUndone">Whether an unban ends it, and not its time.</param>
internal sealed record SimulatedBan(int By, int Banned, Instant From, Instant Until, bool IsUndone)
{
    public bool HoldsAt(Instant now) => From <= now && now < Until;
}
