using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Relaying;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Tells a relay that has just started whether there may be relays which it has yet to meet. A stalled relay sends no heartbeat, so hearing
/// none proves nothing. The evidence is the number of relays in its folder, the size of its cluster, or the heartbeat of a relay that has
/// such evidence.
/// </summary>
internal sealed class UnmetRelays(
    PeerId self, RelaySettings settings, RemoteRelayList relays, RoomPlacement placement, MissingRelays missing, RelayStartup start)
{
    /// <summary>A clause that describes <see cref="MayExist"/> to the operator.</summary>
    public const string Cause = "the relay has just started, and may not have met all others";

    /// <summary>New relays that hear only each other for this long take themselves for a new network. It outlasts a stall.</summary>
    public static readonly TimeSpan FoundingTime = TimeSpan.FromMinutes(1);

    /// <summary>The number of relays before this one's restart. Null if its folder does not say.</summary>
    private int? _expectedCount;

    /// <summary>The <see cref="ReportedCount"/> stays true when the relay that has reported it falls silent.</summary>
    private long _countBeforeSilence;
    private bool _hasHeardRelay;
    private bool _isFounded;
    private bool _hasMetAll;
    private bool _isLookingUp;
    private Instant _lookUpAt;
    private Instant _networkAnsweredAt = Instant.Never;
    private Instant _startedAt = Instant.Never;

    /// <summary>The number of members, if the network consists of the members of a cluster.</summary>
    public int? ClusterSize { private get; set; }

    /// <summary>The number of relays over which the rooms are spread, including those that are expected back.</summary>
    public int Spread => Math.Max(_hasMetAll ? 0 : _expectedCount ?? 0, KnownCount);

    /// <summary>Whether this relay may be part of a network, and has no evidence yet of the relays that it has.</summary>
    public bool IsNew => !_isFounded && !HasRestarted && (start.AdmitsRelays || start.IsJoining || start.IsSynchronizing || HasLinked);

    /// <summary>Whether this relay has started with a folder that an earlier one has used.</summary>
    public bool HasRestarted => _expectedCount is not null;

    /// <summary>Whether this relay's folder counts more relays than it knows. A new relay cannot be one of those.</summary>
    public bool ExpectsRelays => !_hasMetAll && _expectedCount > KnownCount - placement.Others.Count(relay => relay.Profile!.IsNew);

    /// <summary>Whether this relay's folder, or another relay, counts more relays than this one knows.</summary>
    public bool AreKnownToExist => ExpectsRelays || (!_hasMetAll && Math.Max(_countBeforeSilence, ReportedCount) > KnownCount);

    /// <summary>Whether this relay has a reason to think that it does not know all others.</summary>
    public bool MayExist => IsNew || AreKnownToExist || IsNetworkSilent;

    /// <summary>
    /// Whether no other relay has confirmed yet that it knows the same relays. Its count may be from before it has heard this one.
    /// </summary>
    public bool IsViewUnconfirmed => !_hasMetAll && placement.Others.Any() && !placement.Others.Except(placement.Unsettled).Any();

    /// <summary>
    /// Whether this relay has heard nothing since its first link opened. The peer at the other end may be a relay that has stalled.
    /// </summary>
    public bool IsNetworkSilent { get; private set; }

    /// <summary>
    /// Whether the <see cref="Spread"/> may count as evidence at the next start. A new relay only guesses, and a bootstrap relay that has
    /// heard no other may have been replaced a moment ago.
    /// </summary>
    public bool IsSpreadKnown => !IsNew && (HasRestarted || _hasHeardRelay || HasLinked);

    private bool HasLinked => start.LinkedAt != Instant.Never;

    private int KnownCount => missing.HeardCount + missing.Expected.Count();

    private long ReportedCount => placement.Others.Select(relay => relay.Profile!.RelayCount).DefaultIfEmpty().Max();

    /// <summary>Expects the <see cref="Spread"/> from before a restart. A bootstrap relay has no other hint that it is not alone.</summary>
    public void Expect(int relayCount) => _expectedCount = relayCount;

    public void Advance(RelayTurn turn)
    {
        if (_hasMetAll)
            return;

        _startedAt = start.IsJoining ? turn.Now : Instant.Min(_startedAt, turn.Now);
        _hasHeardRelay |= relays.All.Any(relay => relay.Profile is not null);
        _countBeforeSilence = Math.Max(missing.Expected.Any() ? _countBeforeSilence : 0, ReportedCount);

        // A peer that responds has sent its heartbeat an interval later, if it is a relay.
        var hasListened = _networkAnsweredAt + (1.25 * settings.HeartbeatInterval) <= turn.Now;
        var isOverdue = turn.Now >= _startedAt + NodeLifeCycle.PartitionTimeout;
        IsNetworkSilent = HasLinked && !_hasHeardRelay && !hasListened && !isOverdue;
        _isFounded |= relays.All.Any(relay => relay.Profile is { IsNew: false, ExpectsRelays: false })
            || (!start.IsJoining && missing.HeardCount >= ClusterSize)
            || (!IsNetworkSilent && turn.Now >= _startedAt + FoundingTime);
        _hasMetAll = isOverdue || (_hasHeardRelay && !start.IsSynchronizing && !MayExist && !IsViewUnconfirmed);
        if (IsNetworkSilent && IsLookupDue(turn.Now))
        {
            _isLookingUp = true;
            turn.Output.Find(self);
        }
    }

    /// <summary>Returns false if the lookup was not this class's.</summary>
    public bool TryHandleLookup(in PeerId target, IReadOnlyList<Contact> responders, Instant now)
    {
        if (!_isLookingUp || target != self)
            return false;

        _isLookingUp = false;
        _lookUpAt = now + settings.HeartbeatInterval;
        if (responders.Count > 0)
            _networkAnsweredAt = now;

        return true;
    }

    /// <summary>Most relays hear another one within two heartbeats, and need no lookup.</summary>
    private bool IsLookupDue(Instant now) => !_isLookingUp && _networkAnsweredAt == Instant.Never && now >= _lookUpAt
        && now >= start.LinkedAt + (2 * settings.HeartbeatInterval);
}
