using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// The users that the application has removed. Every relay disconnects them, and refuses them for a time, because their tokens may still
/// be valid. Heartbeats carry a hash of the removals, so a relay that is new or has missed it gets it by <see cref="RoomSync"/>.
/// </summary>
internal sealed class RemovedUsers(
    ClientList clients, Evictions evictions, RelayProfile profile, JsModuleRequests module, RelayCounters counters)
{
    public const int Capacity = 10_000;

    /// <summary>Even a removal without a refusal is kept this long, for relays that are partitioned.</summary>
    private const long MinKeepMilliseconds = 10 * 60 * 1000;

    private readonly Dictionary<string, UserRemoval> _removals = [];

    /// <summary>Equal at relays that know the same removals. Those that have ended count too, so others may differ for good.</summary>
    public ulong Hash => profile.Removals;

    public int CountRefused(Instant now) => _removals.Keys.Count(user => Refuses(user, now));

    public bool Refuses(string user, Instant now) => _removals.GetValueOrDefault(user)?.RefuseUntil > DateOf(now);

    public UserRemoval[] Snapshot(Instant now) => [.. _removals.Values.Where(removal => removal.KeepUntil > DateOf(now))];

    /// <returns>False if the list is full. The user is then disconnected, but not refused.</returns>
    public bool TryRemove(string user, TimeSpan refusal, RelayTurn turn)
    {
        var date = DateOf(turn.Now);
        var previous = _removals.GetValueOrDefault(user) ?? new UserRemoval();

        // Without a refusal there is no date, which would lie in the future for a relay whose clock is behind.
        var refuseUntil = refusal == TimeSpan.Zero ? 0 : date + (long)refusal.TotalMilliseconds;
        var removal = new UserRemoval
        {
            User = user,
            At = Math.Max(date, previous.At + 1),
            RefuseUntil = refuseUntil,
            KeepUntil = Math.Max(Math.Max(refuseUntil, previous.KeepUntil), date + MinKeepMilliseconds),
        };
        turn.Publish(new RelayMessage { Removal = removal });
        Merge(removal, turn.Now);
        return _removals.ContainsKey(user) || refusal == TimeSpan.Zero;
    }

    public void Merge(UserRemoval removal, Instant now)
    {
        if (removal.User.Length is 0 or > RoomMember.MaxUserLength)
        {
            counters.Refused++;
            return;
        }

        var known = _removals.GetValueOrDefault(removal.User);
        if (known is not null && (known.At, known.RefuseUntil).CompareTo((removal.At, removal.RefuseUntil)) >= 0)
            return;

        foreach (var client in clients.All.Where(client => client.Traits is { IsInProcess: false } traits
            && traits.RemovableUser == removal.User))
            evictions.Add(client, EvictionReason.UserRemoved, now);

        if (known is not null || TryMakeSpace(now))
        {
            _removals[removal.User] = removal;
            profile.Removals = profile.Removals ^ HashOf(known) ^ HashOf(removal);
        }
        else
            counters.OverLimit++;
    }

    private static ulong HashOf(UserRemoval? removal) => removal is null ? 0 : RoomState.HashOf(removal.User, (ulong)removal.At);

    private bool TryMakeSpace(Instant now)
    {
        if (_removals.Count < Capacity)
            return true;

        var date = DateOf(now);
        return _removals.Values.Where(removal => removal.RefuseUntil <= date).MinBy(removal => removal.KeepUntil) is { } ended
            && _removals.Remove(ended.User);
    }

    private long DateOf(Instant now) => now.ToDate(module.TimeOrigin).ToUnixTimeMilliseconds();
}
