using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Remembers the relays that have fallen silent or have stopped, and what is known of their rooms. Heartbeats carry the list, because a
/// relay that joins later has never met them. An entry counts for <see cref="NodeLifeCycle.PartitionTimeout"/>.
/// </summary>
internal sealed class MissingRelays(PeerId self, RelayProfile own, RemoteRelayList relays, RoomPlacement placement)
{
    /// <summary>The most entries that a relay keeps. It drops those first whose rooms are known to be safe.</summary>
    public const int Capacity = 16;

    /// <summary>How long the operator is told of a relay that has not returned with its rooms.</summary>
    private static readonly TimeSpan WarningTime = TimeSpan.FromHours(1);

    private readonly List<MissingRelay> _missing = [];

    /// <summary>The missing relays that have not been replaced as homes yet.</summary>
    public IEnumerable<MissingRelay> Expected => _missing.Where(each => each is { IsGivenUp: false, Rooms: < AbsentRooms.Replaced });

    /// <summary>The expected relays that may have rooms which no other relay has.</summary>
    public IEnumerable<MissingRelay> Needed =>
        Expected.Count() >= RoomPlacement.HomeCount ? Expected : Expected.Where(each => each.Rooms == AbsentRooms.Unknown);

    /// <summary>Whether a relay was still needed at the time-out. The host warns, and resets this.</summary>
    public bool HasGivenUp { get; set; }

    /// <summary>The number of relays with rooms that this one hears, including itself.</summary>
    public int HeardCount => 1 + placement.Others.Count();

    /// <summary>Whether the relays that this one hears are no majority. The others may be creating rooms behind a partition.</summary>
    public bool AreHalfOrMore => Expected.Count() >= HeardCount;

    /// <summary>Whether a relay has stopped lately after its hand-over. It keeps its files, because it may return.</summary>
    public bool HasAnyStopped => _missing.Exists(each => each.Rooms == AbsentRooms.HandedOver);

    /// <summary>Returns a clause that names the relays which may still run, or return with their folders. Null if none may.</summary>
    public string? DescribeSilence() =>
        LifeCycleText.OfSilence(_missing.Where(each => each.Rooms != AbsentRooms.HandedOver).Select(each => each.Name));

    /// <summary>Returns the warning about the relays that were still needed at the time-out, or null if there are none.</summary>
    public string? DescribeGivenUp() =>
        LifeCycleText.OfSilence(_missing.Where(each => each.IsGivenUp).Select(each => each.Name)) is { } silence
            ? $"This relay has stopped waiting after {NodeLifeCycle.PartitionTimeout.TotalMinutes} minutes, although {silence}. Rooms that "
                + "were only there now open as new ones. Restart what is missing, with its folder, before pages overwrite them."
            : null;

    public void OnHeartbeat(RemoteRelay relay, RelayProfile profile, Instant now)
    {
        // While a relay has missed this one, or this one drains, rooms can come to it that this one knows nothing of.
        var hasBeenLeftOut = own.IsDraining || profile.Missing.Any(each => each.Prefix == self.Prefix);
        var isSettled = profile.SettledView == placement.ViewHash;
        relay.HasSharedRooms = profile.HasNoRooms || (!hasBeenLeftOut && (relay.HasSharedRooms || isSettled));

        _missing.RemoveAll(each => each.Prefix == relay.Id.Prefix);
        foreach (var absence in profile.Missing.Take(Capacity))
            Adopt(absence, now);
    }

    public void OnRemoved(RemoteRelay relay, Departure departure, Instant now)
    {
        if (relay.Profile is not { HasRooms: true } && !relay.HasHandedOver)
            return;

        // An entry for a relay that has handed over outweighs the older entries that others may still have.
        var isDrained = relay.Profile is { IsDraining: true } profile && profile.SettledView == placement.ViewHash;
        var hasTimedOut = departure == Departure.RelayTimedOut;
        _missing.RemoveAll(each => each.Prefix == relay.Id.Prefix);
        Add(new MissingRelay(relay.Id.Prefix, relay.Address ?? "", now)
        {
            Rooms = isDrained && hasTimedOut ? AbsentRooms.Replaced
                : isDrained || relay.HasHandedOver ? AbsentRooms.HandedOver
                : relay.HasSharedRooms ? AbsentRooms.Copied
                : AbsentRooms.Unknown,
            LastHeartbeat = (relay.Incarnation, relay.ProfileSequence),
            HasTimedOut = hasTimedOut,
        });
    }

    /// <summary>
    /// Takes a missing relay at this one's address for its predecessor, whose folder it has. Without a key file, each start has a new id.
    /// </summary>
    public void OnRestartedAt(string address)
    {
        foreach (var predecessor in _missing.Where(each => address.Length > 0 && each.Address == address))
            predecessor.Rooms = AbsentRooms.HandedOver;
    }

    /// <summary>Stops expecting relays once their rooms have new homes, or at the time-out. Updates the heartbeat's list.</summary>
    public void Tick(Instant now)
    {
        own.Missing.Clear();
        if (_missing.Count == 0)
            return;

        foreach (var relay in Needed.Where(each => each.IsOverdue(now)).ToArray())
        {
            relay.IsGivenUp = true;
            HasGivenUp = true;
        }

        _missing.RemoveAll(each => each.IsGivenUp ? now >= each.Since + WarningTime : each.IsOverdue(now));
        var isSettled = !own.IsDraining && own.SettledView == placement.ViewHash && !placement.Unsettled.Any();
        if (isSettled && !Needed.Any() && !AreHalfOrMore)
        {
            foreach (var relay in Expected.ToArray())
                relay.Rooms = AbsentRooms.Replaced;
        }

        own.Missing.AddRange(_missing.Where(each => !each.IsGivenUp).Select(each => each.ToMessage(now)));
    }

    private MissingRelay? Find(ulong prefix) => _missing.Find(each => each.Prefix == prefix);

    /// <summary>
    /// While a relay is missing, the evidence about its rooms only grows, so the better of two entries counts. But an entry about an
    /// earlier absence proves nothing, because the relay has taken rooms again since.
    /// </summary>
    private void Adopt(RelayAbsence absence, Instant now)
    {
        var silence = TimeSpan.FromMilliseconds(absence.SilentMs);
        var isHeard = absence.Prefix == self.Prefix || relays.Find(absence.Prefix)?.Profile is not null;
        var isValid = Enum.IsDefined(absence.Rooms) && absence.Address.Length <= Contact.MaxAddressLength;
        if (isHeard || !isValid || silence >= NodeLifeCycle.PartitionTimeout)
            return;

        var lastHeartbeat = (absence.Incarnation, absence.Sequence);
        var known = Find(absence.Prefix);
        if (known is null || lastHeartbeat.CompareTo(known.LastHeartbeat) > 0)
        {
            _missing.RemoveAll(each => each == known);
            Add(new MissingRelay(absence.Prefix, absence.Address, now + silence.Negate())
            {
                Rooms = absence.Rooms,
                LastHeartbeat = lastHeartbeat,
                HasTimedOut = known?.HasTimedOut == true,
            });
        }
        else if (lastHeartbeat == known.LastHeartbeat && absence.Rooms > known.Rooms)
        {
            known.Rooms = absence.Rooms;
            known.IsGivenUp = false;
        }
    }

    private void Add(MissingRelay relay)
    {
        _missing.Add(relay);
        if (_missing.Count > Capacity)
            _missing.Remove(_missing.MaxBy(each => (each.IsGivenUp, each.Rooms))!);
    }
}

/// <summary>An entry of <see cref="MissingRelays"/>.</summary>
/// <param name="prefix">The first 64 bits of its id.</param>
/// <param name="address">The address at which its clients connected, or empty.</param>
/// <param name="since">The time at which a relay has noticed that it is missing.</param>
internal sealed class MissingRelay(ulong prefix, string address, Instant since)
{
    public ulong Prefix => prefix;

    public string Address => address;

    public string Name => RemoteRelay.NameOf(prefix, address);

    public Instant Since => since;

    public AbsentRooms Rooms { get; set; }

    /// <summary>Tells this absence from other absences of the same relay.</summary>
    public (ulong Incarnation, ulong Sequence) LastHeartbeat { get; init; }

    /// <summary>Whether this relay has seen it fall silent. It may then only be stalled.</summary>
    public bool HasTimedOut { get; init; }

    public bool IsGivenUp { get; set; }

    public bool IsOverdue(Instant now) => now >= since + NodeLifeCycle.PartitionTimeout;

    public RelayAbsence ToMessage(Instant now) => new()
    {
        Prefix = prefix,
        Address = address,
        SilentMs = (uint)(now - since).TotalMilliseconds,
        Rooms = Rooms,
        Incarnation = LastHeartbeat.Incarnation,
        Sequence = LastHeartbeat.Sequence,
    };
}
