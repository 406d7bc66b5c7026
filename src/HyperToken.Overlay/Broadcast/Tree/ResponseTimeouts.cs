using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>
/// Estimates how long each contact takes to answer. The time-out is the smoothed round trip plus four times its variation (RFC 6298), and
/// doubles with each consecutive time-out after the first. A time-out also lowers the contact's <see cref="Trust"/>. Where nothing was
/// measured here, the routing table's round trips are used.
/// </summary>
internal sealed class ResponseTimeouts
{
    private const int MaxContacts = 4096;

    /// <summary>
    /// A contact counts as dead after three failures, because two consecutive pings do get lost in a network that sends millions. A contact
    /// that is wrongly considered dead misses the message.
    /// </summary>
    private const int FailuresUntilDead = 3;

    /// <summary>The average load adapts over about this many reports.</summary>
    private const float LoadSmoothing = 32;

    /// <summary>Added to loads before they are compared, so that a difference of a few payloads hardly counts.</summary>
    private const float LoadOffset = 10;

    /// <summary>How far slow responses can raise the time-out if the configured maximum is lower.</summary>
    private static readonly TimeSpan TimeoutCeiling = TimeSpan.FromSeconds(10);

    private const int LateMicros = 50_000;

    /// <summary>
    /// A contact that sends nothing for this long after a time-out counts as silent. In a busy network, frames from every contact arrive at
    /// shorter intervals.
    /// </summary>
    private static readonly TimeSpan LongSilence = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// If all responses of a contact are late for this long, its network path has changed, and its minimum round trip is reset.
    /// </summary>
    private static readonly TimeSpan PathChangedAfter = TimeSpan.FromSeconds(30);

    private readonly TreeSettings _settings;
    private Dictionary<PeerId, Estimate>? _estimates;

    private int _lateness;

    public ResponseTimeouts(TreeSettings settings) => _settings = settings;

    /// <summary>Tells a full line from a longer path.</summary>
    public Congestion? Congestion { private get; init; }

    /// <summary>Whether recent responses were later than jitter can explain.</summary>
    public bool AreResponsesLate => _lateness >= LateMicros;

    /// <summary>
    /// By how much the latest responses exceeded the shortest round trip of their contact, with more weight on late ones.
    /// </summary>
    public TimeSpan Lateness => TimeSpan.FromMicroseconds(_lateness);

    /// <summary>The average number of payloads that other peers have forwarded recently.</summary>
    public float MeanLoad { get; private set; }

    /// <summary>The number of contacts that have timed out and have sent nothing since.</summary>
    public int SuspectCount { get; private set; }

    /// <summary>Returns the time to wait for a response.</summary>
    /// <param name="contact">The contact.</param>
    /// <param name="neighbours">
    /// The peer's routing table, which may know the round trip, and its links. Without a link, the time to open one is added.
    /// </param>
    public TimeSpan Of(Contact contact, PeerNeighbours neighbours) => Of(contact, neighbours, backsOff: true);

    /// <summary>Returns the time-out without back-off: the time that a response takes if it arrives at all.</summary>
    public TimeSpan WithoutBackOff(Contact contact, PeerNeighbours neighbours) => Of(contact, neighbours, backsOff: false);

    /// <summary>Returns the time that a response takes without queues, or a generous guess.</summary>
    public TimeSpan ShortestOf(Contact contact, bool hadLink) =>
        (hadLink ? 1 : 1 + _settings.DialRoundTrips)
        * (Read(contact).Shortest is > 0 and var micros ? TimeSpan.FromMicroseconds(micros) : _settings.UnknownTimeout);

    private TimeSpan Of(Contact contact, PeerNeighbours neighbours, bool backsOff)
    {
        var estimate = Read(contact);
        if (estimate.Smoothed == 0)
            estimate.Smoothed = MicrosOrZero(neighbours.Table.RoundTripTo(contact.Id));
        var consecutiveTimeouts = backsOff ? estimate.ConsecutiveTimeouts : 0;
        if (estimate.Smoothed == 0)
            return BackOffAndClamp(_settings.UnknownTimeout, consecutiveTimeouts);

        // The routing table stores no variation, so assume an eighth of the round trip. Even a very steady connection may vary by
        // a sixteenth.
        var variation = estimate.Variation == 0 ? estimate.Smoothed / 8 : Math.Max(estimate.Variation, estimate.Smoothed / 16);
        var dial = neighbours.HasLink(contact.Id) ? 0 : (long)(_settings.DialRoundTrips * estimate.Smoothed);
        return BackOffAndClamp(
            TimeSpan.FromMicroseconds(dial + estimate.Smoothed + Math.Max(4L * variation, _lateness)), consecutiveTimeouts);
    }

    /// <summary>
    /// Initialises a contact's minimum round trip from the routing table, if none was measured here. Then even the first responses reveal
    /// the queueing delay when a peer sends many chunks over a slow connection.
    /// </summary>
    public void InitialiseMinRoundTrip(Contact contact, NeighbourSnapshot table)
    {
        ref var estimate = ref GetOrAdd(contact);
        if (estimate.Shortest == 0)
            estimate.Shortest = MicrosOrZero(table.RoundTripTo(contact.Id));
    }

    /// <summary>Records how long a contact took to answer.</summary>
    /// <returns>Whether the routing table needs an update, because its round trip is missing or very different.</returns>
    public bool RecordRoundTrip(Contact contact, TimeSpan roundTrip, NeighbourSnapshot table, Instant now)
    {
        var micros = (int)Math.Clamp(roundTrip.Ticks / TimeSpan.TicksPerMicrosecond, 1, int.MaxValue / 8);
        MarkAlive(contact);
        ref var estimate = ref GetOrAdd(contact);
        UpdateLateness(ref estimate, micros, CoarseTime.Of(now));
        var inTable = MicrosOrZero(table.RoundTripTo(contact.Id));
        if (estimate.Smoothed == 0)
        {
            (estimate.Smoothed, estimate.Variation) = inTable == 0
                ? (micros, Math.Max(1, micros / 4))
                : (((7 * inTable) + micros) / 8, Math.Max(Math.Max(1, inTable / 8), Math.Abs(inTable - micros)));
            return inTable == 0 || DifferMuch(inTable, micros);
        }

        estimate.Variation = Math.Max(1, ((3 * estimate.Variation) + Math.Abs(estimate.Smoothed - micros)) / 4);
        estimate.Smoothed = ((7 * estimate.Smoothed) + micros) / 8;
        return DifferMuch(inTable, estimate.Smoothed);
    }

    /// <summary>
    /// Updates the delay estimate that all contacts share. In a busy network, the responses of all contacts slow down together, and most
    /// contacts have no recent sample.
    /// </summary>
    private void UpdateLateness(ref Estimate estimate, int micros, CoarseTime now)
    {
        estimate.Shortest = estimate.Shortest == 0 ? micros : Math.Min(estimate.Shortest, micros);
        if (micros - estimate.Shortest < LateMicros || Congestion?.IsOwnLineFull == true)
            estimate.LateSince = default;
        else if (estimate.LateSince == default)
            estimate.LateSince = now;
        else if (now - estimate.LateSince >= PathChangedAfter)
        {
            estimate.Shortest = micros;
            estimate.LateSince = default;
        }

        var late = micros - estimate.Shortest;
        _lateness = late > _lateness ? late : _lateness + ((late - _lateness) / 16);
    }

    /// <summary>Records the <see cref="ForwardLoad"/> that a contact has reported.</summary>
    public void RecordLoad(Contact contact, ushort load)
    {
        MeanLoad += (load - MeanLoad) / LoadSmoothing;
        ref var estimate = ref GetOrAdd(contact);
        estimate.Load = load;
        estimate.HasLoad = true;
    }

    /// <summary>Records that a contact did not answer in time.</summary>
    public void RecordTimeout(Contact contact, Instant now)
    {
        ref var estimate = ref GetOrAdd(contact);
        if (estimate.ConsecutiveTimeouts == 0)
        {
            SuspectCount++;
            estimate.SilentSince = now;
        }

        estimate.ConsecutiveTimeouts = (byte)Math.Min(byte.MaxValue, estimate.ConsecutiveTimeouts + 1);
    }

    /// <summary>Records that a contact is alive, because it has sent something.</summary>
    public void MarkAlive(Contact contact)
    {
        if (_estimates is null)
            return;

        ref var estimate = ref CollectionsMarshal.GetValueRefOrNullRef(_estimates, contact.Id);
        if (Unsafe.IsNullRef(ref estimate))
            return;

        if (estimate.ConsecutiveTimeouts > 0)
            SuspectCount--;

        estimate.ConsecutiveTimeouts = 0;
        estimate.FrameCount++;
    }

    /// <summary>Starts to count the frames from a contact if necessary, and returns the count. Growth is a sign of life.</summary>
    public uint FrameCountFrom(Contact contact) => GetOrAdd(contact).FrameCount;

    /// <summary>Whether a contact did not answer in time, and has sent nothing else for some time after that.</summary>
    public bool IsSilent(Contact contact, Instant now) =>
        SuspectCount > 0 && Read(contact) is { ConsecutiveTimeouts: > 0 } estimate && now - estimate.SilentSince >= LongSilence;

    /// <summary>Returns how much a contact in the routing table is trusted.</summary>
    public Trust TrustIn(in TableEntry entry)
    {
        if (entry.Failures >= FailuresUntilDead)
            return Trust.Dead;

        return entry.IsSuspect || (SuspectCount > 0 && Read(entry.Contact).ConsecutiveTimeouts > 0) ? Trust.Doubtful : Trust.Trusted;
    }

    /// <summary>Describes a contact in the routing table as a possible delegate.</summary>
    public Candidate ToCandidate(in PeerId self, in TableEntry entry)
    {
        var estimate = Read(entry.Contact);
        var micros = estimate.Smoothed > 0 ? estimate.Smoothed : MicrosOrZero(entry.RoundTrip);
        if (micros == 0)
            micros = (int)(_settings.UnknownTimeout.Ticks / TimeSpan.TicksPerMicrosecond);

        var load = estimate.HasLoad ? (float)((estimate.Load + LoadOffset) / (MeanLoad + LoadOffset)) : 1;
        return new Candidate(entry.Contact, self.DistanceTo(entry.Contact.Id), TrustIn(entry), micros, load);
    }

    private static int MicrosOrZero(TimeSpan? roundTrip) =>
        roundTrip is { } known ? (int)(known.Ticks / TimeSpan.TicksPerMicrosecond) : 0;

    private static bool DifferMuch(int one, int other) => Math.Abs(one - other) > Math.Max(one, other) / 4;

    private TimeSpan BackOffAndClamp(TimeSpan timeout, int consecutiveTimeouts)
    {
        // A single silence may be a lost frame, so the time-out doubles only from the second one on.
        var doubled = timeout * (1 << Math.Clamp(consecutiveTimeouts - 1, 0, 8));

        // If responses take longer than the configured maximum, as on a busy machine, wait for them anyway. Repeating the message
        // would only add work.
        var needed = timeout < TimeoutCeiling ? timeout : TimeoutCeiling;
        var max = needed < _settings.MaxTimeout ? _settings.MaxTimeout : needed;
        return doubled < _settings.MinTimeout ? _settings.MinTimeout : doubled > max ? max : doubled;
    }

    private Estimate Read(Contact contact) =>
        _estimates is not null && _estimates.TryGetValue(contact.Id, out var estimate) ? estimate : default;

    /// <summary>Returns a contact's estimate to be changed in place. It is added if there is none.</summary>
    private ref Estimate GetOrAdd(Contact contact)
    {
        // A peer normally has a few hundred contacts. After thousands, start measuring again to limit memory.
        _estimates ??= [];
        if (_estimates.Count >= MaxContacts && !_estimates.ContainsKey(contact.Id))
        {
            _estimates.Clear();
            SuspectCount = 0;
        }

        return ref CollectionsMarshal.GetValueRefOrAddDefault(_estimates, contact.Id, out _);
    }

    /// <summary>One contact's measurements. Round trips and their variation are in microseconds, and 0 if nothing was measured.</summary>
    private record struct Estimate(
        int Smoothed, int Variation, int Shortest, CoarseTime LateSince, uint FrameCount, Instant SilentSince, byte ConsecutiveTimeouts,
        bool HasLoad, ushort Load);
}

/// <summary>How much a peer trusts a contact when it looks for a delegate.</summary>
internal enum Trust : byte
{
    /// <summary>No recent failures: the contact may be given a subtree.</summary>
    Trusted = 0,

    /// <summary>The contact was silent: it gets a payload only after it has responded to an offer (the message's id).</summary>
    Doubtful,

    /// <summary>The contact was silent repeatedly: skip it.</summary>
    Dead,
}
