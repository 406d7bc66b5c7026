using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>
/// Estimates how long each contact takes to answer. The time-out is the smoothed round trip plus four times its variation (RFC
/// 6298), and doubles with each silence after the first. Silent contacts also lose trust. Where nothing was measured here, the
/// routing table's round trips are used.
/// </summary>
internal sealed class AnswerTimeouts
{
    private const int MaxContacts = 4096;

    /// <summary>
    /// Three failures, because two consecutive pings do get lost in a network that sends millions. A contact that is wrongly
    /// considered dead misses the message.
    /// </summary>
    private const int FailuresOfTheDead = 3;

    /// <summary>The average load adapts over about this many reports.</summary>
    private const float MeanOver = 32;

    /// <summary>Loads that differ by only a few payloads count as equal.</summary>
    private const float Indifference = 10;

    /// <summary>The upper limit of the time-out, however slow the answers are.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(10);

    private const int LateMicros = 50_000;

    /// <summary>The number of regular time-outs that a chunk is given while answers are late.</summary>
    private const int ChunkPatience = 2;

    /// <summary>
    /// From this lateness on, chunks get more time. With 100 Mbit/s, a message of 1 MB leaves within less, and a lost chunk should not wait
    /// longer.
    /// </summary>
    private static readonly TimeSpan SlowConnection = TimeSpan.FromMilliseconds(100);

    /// <summary>In a busy network every contact is heard of more often than this.</summary>
    private static readonly TimeSpan LongSilence = TimeSpan.FromMilliseconds(250);

    /// <summary>If all answers of a contact are late for this long, the way to it has become longer, and its old round trips no longer count.</summary>
    private static readonly TimeSpan LongerWayAfter = TimeSpan.FromSeconds(30);

    private readonly TreeSettings _settings;
    private Dictionary<PeerId, Estimate>? _estimates;

    private int _lateness;

    public AnswerTimeouts(TreeSettings settings) => _settings = settings;

    /// <summary>Whether answers have been so late recently that it takes more than chance to explain it.</summary>
    public bool AreLate => _lateness >= LateMicros;

    /// <summary>By how much the latest answers exceeded the shortest round trip of their contact, with more weight on late ones.</summary>
    public TimeSpan Lateness => TimeSpan.FromMicroseconds(_lateness);

    /// <summary>The average number of payloads that other peers have forwarded lately.</summary>
    public float MeanLoad { get; private set; }

    /// <summary>The number of contacts that did not answer and have not been heard from since.</summary>
    public int Doubts { get; private set; }

    /// <summary>Returns the time to wait for an answer.</summary>
    /// <param name="contact">The contact.</param>
    /// <param name="neighbours">
    /// The peer's routing table, which may know the round trip, and its links. Without a link, the time to open one is added.
    /// </param>
    public TimeSpan Of(Contact contact, PeerNeighbours neighbours) => Of(contact, neighbours, isDoubled: true);

    /// <summary>Returns the time to wait without doubling for earlier silences: the time an answer takes if it comes at all.</summary>
    public TimeSpan OnceOf(Contact contact, PeerNeighbours neighbours) => Of(contact, neighbours, isDoubled: false);

    /// <summary>
    /// Returns the time at which a chunk counts as lost, or zero if its regular time-out was enough. While answers are late, it may still
    /// wait behind others for this peer's own connection. Answers to those have just told how long that takes, so call this when the
    /// regular time-out is over.
    /// </summary>
    public Instant DueAtOfChunk(Instant sentAt, Contact contact, PeerNeighbours neighbours) =>
        Lateness >= SlowConnection ? sentAt + (ChunkPatience * Of(contact, neighbours)) : Instant.Zero;

    private TimeSpan Of(Contact contact, PeerNeighbours neighbours, bool isDoubled)
    {
        var estimate = Read(contact);
        if (estimate.Smoothed == 0)
            estimate.Smoothed = FirstSmoothed(neighbours.Table.RoundTripTo(contact.Id));
        var silences = isDoubled ? estimate.Silences : 0;
        if (estimate.Smoothed == 0)
            return Clamp(_settings.UnknownTimeout, silences);

        // The routing table stores no variation, so assume an eighth of the round trip. Even a very steady connection may vary by
        // a sixteenth.
        var variation = estimate.Variation == 0 ? estimate.Smoothed / 8 : Math.Max(estimate.Variation, estimate.Smoothed / 16);
        var dial = neighbours.HasLink(contact.Id) ? 0 : (long)(_settings.DialRoundTrips * estimate.Smoothed);
        return Clamp(TimeSpan.FromMicroseconds(dial + estimate.Smoothed + Math.Max(4L * variation, _lateness)), silences);
    }

    /// <summary>
    /// Takes a contact's round trip in the routing table for the shortest possible one, if nothing was measured here. When a peer sends
    /// many chunks at once over a slow connection, even the first answers tell it that they are late.
    /// </summary>
    public void ExpectAtBest(Contact contact, NeighbourSnapshot table)
    {
        ref var estimate = ref Change(contact);
        if (estimate.Shortest == 0)
            estimate.Shortest = FirstSmoothed(table.RoundTripTo(contact.Id));
    }

    /// <summary>Records how long a contact took to answer.</summary>
    /// <returns>Whether the routing table needs an update, because its round trip is missing or very different.</returns>
    public bool Measured(Contact contact, TimeSpan roundTrip, NeighbourSnapshot table, Instant now)
    {
        var micros = (int)Math.Clamp(roundTrip.Ticks / TimeSpan.TicksPerMicrosecond, 1, int.MaxValue / 8);
        MarkAlive(contact);
        ref var estimate = ref Change(contact);
        NoteLateness(ref estimate, micros, CoarseTime.Of(now));
        var inTable = FirstSmoothed(table.RoundTripTo(contact.Id));
        if (estimate.Smoothed == 0)
        {
            (estimate.Smoothed, estimate.Variation) = inTable == 0
                ? (micros, Math.Max(1, micros / 4))
                : (((7 * inTable) + micros) / 8, Math.Max(Math.Max(1, inTable / 8), Math.Abs(inTable - micros)));
            return inTable == 0 || IsFar(inTable, micros);
        }

        estimate.Variation = Math.Max(1, ((3 * estimate.Variation) + Math.Abs(estimate.Smoothed - micros)) / 4);
        estimate.Smoothed = ((7 * estimate.Smoothed) + micros) / 8;
        return IsFar(inTable, estimate.Smoothed);
    }

    /// <summary>
    /// Learns from each contact how busy all of them are. In a busy network, answers of every contact take longer at the same time, and most
    /// contacts have not answered lately.
    /// </summary>
    private void NoteLateness(ref Estimate estimate, int micros, CoarseTime now)
    {
        estimate.Shortest = estimate.Shortest == 0 ? micros : Math.Min(estimate.Shortest, micros);
        if (micros - estimate.Shortest < LateMicros)
            estimate.LateSince = default;
        else if (estimate.LateSince == default)
            estimate.LateSince = now;
        else if (now - estimate.LateSince >= LongerWayAfter)
            (estimate.Shortest, estimate.LateSince) = (micros, default);

        var late = micros - estimate.Shortest;
        _lateness = late > _lateness ? late : _lateness + ((late - _lateness) / 16);
    }

    /// <summary>Records the load that a contact has reported.</summary>
    public void Loaded(Contact contact, ushort load)
    {
        MeanLoad += (load - MeanLoad) / MeanOver;
        ref var estimate = ref Change(contact);
        (estimate.Load, estimate.HasLoad) = (load, true);
    }

    /// <summary>Records that a contact did not answer in time.</summary>
    public void TimedOut(Contact contact, Instant now)
    {
        ref var estimate = ref Change(contact);
        if (estimate.Silences == 0)
            (Doubts, estimate.SilentSince) = (Doubts + 1, now);

        estimate.Silences = (byte)Math.Min(byte.MaxValue, estimate.Silences + 1);
    }

    /// <summary>Records that a contact is alive, because it has sent something.</summary>
    public void MarkAlive(Contact contact)
    {
        if (_estimates is null)
            return;

        ref var estimate = ref CollectionsMarshal.GetValueRefOrNullRef(_estimates, contact.Id);
        if (Unsafe.IsNullRef(ref estimate))
            return;

        Doubts -= estimate.Silences > 0 ? 1 : 0;
        estimate.Silences = 0;
        estimate.Frames++;
    }

    /// <summary>The number of frames that a contact has sent since this was first asked. While it grows, the contact is alive.</summary>
    public uint FramesOf(Contact contact) => Change(contact).Frames;

    /// <summary>Whether a contact did not answer in time, and has sent nothing else for some time after that.</summary>
    public bool IsSilent(Contact contact, Instant now) =>
        Doubts > 0 && Read(contact) is { Silences: > 0 } estimate && now - estimate.SilentSince >= LongSilence;

    /// <summary>Returns how much a contact in the routing table is trusted.</summary>
    public Trust TrustIn(in TableEntry entry)
    {
        if (entry.Failures >= FailuresOfTheDead)
            return Trust.Dead;

        return entry.IsSuspect || (Doubts > 0 && Read(entry.Contact).Silences > 0) ? Trust.Doubtful : Trust.Trusted;
    }

    /// <summary>Describes a contact in the routing table as a candidate.</summary>
    public Candidate Assess(in PeerId self, in TableEntry entry)
    {
        var estimate = Read(entry.Contact);
        var micros = estimate.Smoothed > 0 ? estimate.Smoothed : FirstSmoothed(entry.RoundTrip);
        if (micros == 0)
            micros = (int)(_settings.UnknownTimeout.Ticks / TimeSpan.TicksPerMicrosecond);

        var load = estimate.HasLoad ? (float)((estimate.Load + Indifference) / (MeanLoad + Indifference)) : 1;
        return new Candidate(entry.Contact, self.DistanceTo(entry.Contact.Id), TrustIn(entry), micros, load);
    }

    private static int FirstSmoothed(TimeSpan? roundTrip) =>
        roundTrip is { } known ? (int)(known.Ticks / TimeSpan.TicksPerMicrosecond) : 0;

    private static bool IsFar(int one, int other) => Math.Abs(one - other) > Math.Max(one, other) / 4;

    private TimeSpan Clamp(TimeSpan timeout, int silences)
    {
        // A single silence may be a lost frame, so the time-out doubles only from the second one on.
        var doubled = timeout * (1 << Math.Clamp(silences - 1, 0, 8));

        // If answers take longer than the configured maximum, as on a busy machine, wait for them anyway. Repeating the message
        // would only add work.
        var late = timeout < Longest ? timeout : Longest;
        var most = late < _settings.MaxTimeout ? _settings.MaxTimeout : late;
        return doubled < _settings.MinTimeout ? _settings.MinTimeout : doubled > most ? most : doubled;
    }

    private Estimate Read(Contact contact) => _estimates is not null && _estimates.TryGetValue(contact.Id, out var estimate) ? estimate : default;

    /// <summary>Returns a contact's estimate to be changed in place. It is added if there is none.</summary>
    private ref Estimate Change(Contact contact)
    {
        // A peer normally has a few hundred contacts. After thousands, start measuring again to limit memory.
        _estimates ??= [];
        if (_estimates.Count >= MaxContacts && !_estimates.ContainsKey(contact.Id))
        {
            _estimates.Clear();
            Doubts = 0;
        }

        return ref CollectionsMarshal.GetValueRefOrAddDefault(_estimates, contact.Id, out _);
    }

    /// <summary>Round trips and their variation are in microseconds, and 0 if nothing was measured.</summary>
    private record struct Estimate(
        int Smoothed, int Variation, int Shortest, CoarseTime LateSince, uint Frames, Instant SilentSince, byte Silences, bool HasLoad, ushort Load);
}

/// <summary>How much a peer trusts a contact when it looks for a delegate.</summary>
internal enum Trust : byte
{
    /// <summary>No recent failures: the contact may be given a subtree.</summary>
    Trusted = 0,

    /// <summary>The contact was silent: ask it before giving it anything.</summary>
    Doubtful,

    /// <summary>The contact was silent repeatedly: skip it.</summary>
    Dead,
}
