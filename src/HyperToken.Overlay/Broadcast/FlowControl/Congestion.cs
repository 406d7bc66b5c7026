using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Packs;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using static HyperToken.Overlay.Durations;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// Congestion control (docs/explanation/congestion.md). Each peer measures how long payloads wait for its line, and tells others. From
/// these delays it decides when a late message counts as lost, how many copies it sends itself, and whether it may publish.
/// </summary>
internal sealed class Congestion(MessageMemory memory, RandomSource random)
{
    /// <summary>A message is expected to wait in at most this many long queues on its way.</summary>
    private const int QueuesPerPath = 8;

    /// <summary>The bytes that are still on their way are spread over about this many queues in a row.</summary>
    private const int TypicalHops = 3;

    /// <summary>The number of latest messages that show how fast the network delivers.</summary>
    private const int RateSamples = 64;

    /// <summary>The share of the peak that is left after a tick: half after seven seconds.</summary>
    private const double PeakDecay = 0.975;

    /// <summary>The interval of updates while any line is busy.</summary>
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);

    /// <summary>Even idle lines queue for this long after a large message. That must not delay the repair of a lost chunk.</summary>
    private static readonly TimeSpan Noticeable = TimeSpan.FromMilliseconds(300);

    /// <summary>No wait is longer, because a peer that lies about its queue gives no other evidence of a loss.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(45);

    /// <summary>Buffers that hold this much keep the lines nearly as busy as unlimited ones do.</summary>
    private static readonly TimeSpan LoosePacing = TimeSpan.FromSeconds(2);

    /// <summary>Such short buffers leave lines idle now and then. That is worth it only if there are light messages to pass.</summary>
    private static readonly TimeSpan TightPacing = TimeSpan.FromMilliseconds(100);

    /// <summary>Nearly a <see cref="Noticeable"/> delay, so a line that keeps up is not slowed.</summary>
    private static readonly TimeSpan BurstPacing = TimeSpan.FromMilliseconds(200);

    /// <summary>The time that a pack should occupy a line beside light messages.</summary>
    private static readonly TimeSpan PackTime = TimeSpan.FromMilliseconds(10);

    private static readonly TimeSpan TargetDelay = PublishThrottle.TargetDelay;

    // Allocated on first use: most peers have no leaves, and see no congestion.
    private LeafBacklog? _leaves;
    private QueueReports? _reports;
    private PublishThrottle? _throttle;
    private OriginShares? _shares;

    private StreamId _ownStream;
    private long _ownAllowance;

    private QueueReport _network;

    /// <summary>How much this supernode's own delay counts in what it tells its leaves about the network.</summary>
    private double _ownWeight;

    public UplinkBacklog Uplink { get; } = new();

    public UnconfirmedMessages Unconfirmed { get; } = new();

    public PartialMessages? Arriving { private get; set; }

    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>The time that a new payload would wait for this peer's line.</summary>
    public TimeSpan OwnDelay => Longer(Uplink.Delay, _leaves?.Delay ?? default);

    /// <summary>The longest <see cref="OwnDelay"/> lately.</summary>
    public TimeSpan OwnPeak { get; private set; }

    /// <summary>Whether payloads have waited for this peer's line lately.</summary>
    public bool IsOwnLineBusy => OwnPeak > TimeSpan.Zero;

    /// <summary>Whether they have waited longer than any path could explain.</summary>
    public bool IsOwnLineFull => OwnPeak > TargetDelay;

    /// <summary>Whether payloads have waited for this peer's line lately, or for those of many others.</summary>
    public bool IsCongested => IsOwnLineBusy || _network.Peak > TimeSpan.Zero;

    /// <summary>
    /// How much longer than usual a missing message may still be on its way. Zero on idle lines. A short burst on this peer's own line says
    /// little about the others.
    /// </summary>
    public TimeSpan Patience => Capped(QueuesPerPath * Longer(_network.Peak, OwnPeak - Noticeable));

    /// <summary>
    /// How much longer than usual to wait for a missing message. It is at most half the time for which messages are kept now, so that
    /// others still have the message afterwards.
    /// </summary>
    public TimeSpan RepairPatience => Shorter(Patience, memory.ActualKeepTime / 2);

    /// <summary>How long a payload that is queued now may wait, on this peer's line or on those of its receivers.</summary>
    public TimeSpan LongestWait => Longer(Uplink.LongestWaitOf(default), Patience / 4);

    /// <summary>Whether this peer's next message has to wait, because the lines of most peers are full.</summary>
    public bool HoldsPublisher => _throttle?.HoldsMessages == true;

    /// <summary>The bytes that this peer may publish on full lines without waiting, because it is a light origin. Otherwise 0.</summary>
    public long LightAllowance => Math.Max(0, _ownAllowance);

    /// <inheritdoc cref="PublishThrottle.HoldsChunks"/>
    public bool HoldsChunks => _throttle?.HoldsChunks == true;

    private OriginShares Shares => _shares ??= new OriginShares(memory.Window);

    /// <summary>A queue that was long a moment ago has only moved on to the next hop. But that alone must not hold publishers.</summary>
    private QueueReport OwnReport =>
        OwnPeak == TimeSpan.Zero ? default : new QueueReport(Longer(OwnDelay, Shorter(OwnPeak / 2, TargetDelay / 2)), OwnPeak);

    /// <summary>The supernode's own messages wait by this delay too. Otherwise they would take the share of its leaves.</summary>
    private TimeSpan DelayForLeaves => Longer(_ownWeight * OwnReport.Delay, _network.Delay);

    /// <summary>
    /// A few acknowledgements that a stalled link or a paused peer has delayed make the line seem far slower than it is. So they do not
    /// outweigh what a supernode's leaves have really received.
    /// </summary>
    private double? LineRate => _leaves?.Rate ?? (Uplink.Rate < _leaves?.HighestRate ? _leaves.HighestRate : Uplink.Rate);

    /// <summary>
    /// Returns the bytes per second that repair may send: what the line has left, but at least a fifth of it. Messages that expire soon
    /// may take it all, and the longer queue then holds new ones back.
    /// </summary>
    public long RepairRateFor(TimeSpan age) => IsCongested && LineRate is { } rate
        ? (long)(rate * Math.Max(age < memory.Keeps / 2 ? 0.2 : 1, 1 - (OwnDelay / TargetDelay)))
        : long.MaxValue;

    /// <summary>Returns whether a message passes the queues of full lines, because its origin is light.</summary>
    public bool IsLight(HeldMessage held, Instant now) => IsCongested && IsOfLightOrigin(held, now);

    /// <summary>
    /// Returns how a link should pace a payload, or null if it need not. A burst is paced before the line is known to be full, because it
    /// would fill the sockets for seconds by then. Chunks keep changing their links, whose windows would have no time to grow.
    /// </summary>
    public Pacing? PacingFor(HeldMessage held, TimeSpan roundTrip, Instant now)
    {
        if (IsCongested && Shares.HasLightOrigin(now))
            return PacingBesideLightOrigin(roundTrip, IsLight(held, now));
        if (held.IsChunk)
            return null;
        if (IsCongested)
            return new Pacing(roundTrip, LoosePacing, IsLight(held, now));

        return Uplink.Bytes > SendWindow.InitialBytes ? new Pacing(roundTrip, BurstPacing, IsLight: false) : null;
    }

    /// <summary>
    /// Returns how a supernode should pace a payload for its leaves. Their windows together can fill its line for most of a second before
    /// it is known to be full, so they are short whenever there is a light origin.
    /// </summary>
    /// <remarks>A leaf's link has measured its round trip itself, because it is always paced.</remarks>
    public Pacing? PacingForLeaves(HeldMessage held, Instant now) => !held.IsChunk && Shares.HasLightOrigin(now)
        ? PacingBesideLightOrigin(IdleRoundTrip, IsOfLightOrigin(held, now))
        : PacingFor(held, IdleRoundTrip, now);

    /// <summary>
    /// Returns the size of this peer's next pack. On slow lines, each hop takes as long as a pack does, and smaller packs spread the work
    /// more evenly. A light message also has to wait for the pack that its link is sending.
    /// </summary>
    public int MaxPackBytes(Turn turn)
    {
        var isOwnLineSlow = IsOwnLineBusy && Uplink.TimeFor(2 * Pack.MaxBytes) > Noticeable;
        var max = isOwnLineSlow ? Pack.MaxBytes / 2 : Pack.MaxBytes;

        // A leaf hears of full lines only from its supernodes. By then, the packs of a whole second wait for every leaf.
        var mayFillLines = IsCongested || turn.Neighbours.IsLeaf;
        return mayFillLines && Shares.HasLightOrigin(turn.Now)
            ? (int)Math.Clamp(Shares.BytesPerSecond * PackTime.TotalSeconds, Pack.MaxBytes / 4, max)
            : max;
    }

    private static Pacing PacingBesideLightOrigin(TimeSpan roundTrip, bool isLight) =>
        new(roundTrip, TightPacing, isLight) { HasLightOrigin = true };

    public static TimeSpan Capped(TimeSpan wait) => Shorter(wait, MaxWait);

    /// <summary>Returns when to look again for a message that was due, or null if <see cref="RepairPatience"/> has run out.</summary>
    public Instant? PostponeRepair(Instant dueAt, Instant now) => NextLook(dueAt + RepairPatience, now);

    /// <summary>Returns null if a deadline has passed. Otherwise it returns a time soon, because estimates may shrink meanwhile.</summary>
    public static Instant? NextLook(Instant deadline, Instant now) =>
        deadline > now ? Instant.Min(deadline, now + Longer(Tick, (deadline - now) / 8)) : null;

    /// <summary>Returns when to look again for an acknowledgement that was due, or null if its payload must have left long ago.</summary>
    public Instant? Postpone(QueuedPayload payload, Instant dueAt, Instant now) =>
        Longer(Uplink.LongestWaitOf(payload), Patience / 4) is var wait && wait > Noticeable ? NextLook(dueAt + wait, now) : null;

    /// <summary>
    /// Returns how many copies of a payload this peer should send. On full lines, that is as many as make its queue as long as most
    /// others, so that the work moves to the peers with time to spare.
    /// </summary>
    public int LimitFanOut(int fanOut, int length)
    {
        if (!IsCongested && Uplink.TimeFor(Uplink.Bytes + ((long)fanOut * length)) <= Noticeable)
            return fanOut;

        var spare = _network.Delay + Noticeable - OwnDelay;
        return (int)Math.Clamp(spare.TotalSeconds * (Uplink.Rate ?? 0) / length, 1, fanOut);
    }

    /// <summary>Raises the load that this peer reports while its queue is longer than most, so that it is chosen less often.</summary>
    public ushort Weigh(ushort load) =>
        IsOwnLineBusy ? ushort.CreateSaturating(load * Math.Clamp((OwnDelay + TargetDelay) / (_network.Delay + TargetDelay), 1, 2)) : load;

    /// <summary>
    /// A leaf hears only from its supernodes, so they speak for the network too. In a small mesh they are a good part of it, so
    /// each also speaks for itself. The leaf then need not wait for reports that have to cross two full lines, and may be lost there.
    /// </summary>
    public QueueReport ReportFor(Contact to) =>
        to.Mode == ContactMode.Leaf ? new QueueReport(DelayForLeaves, Longer(OwnReport.Peak, _network.Peak)) : OwnReport;

    /// <summary>Adds this peer's report to a digest. One without a report says that the lines are idle.</summary>
    public DigestFrame WithReportFor(Contact to, DigestFrame digest) => IsCongested ? digest with { Queue = ReportFor(to) } : digest;

    public void OnReport(Contact from, QueueReport report, Turn turn)
    {
        if (from.Mode == ContactMode.Leaf || (_reports is null && report == default))
            return;

        _throttle ??= new PublishThrottle(random);
        (_reports ??= new QueueReports()).Add(from.Id, report, turn.Now);
        Tally(turn);
        Wake(turn.Now);
    }

    /// <summary>Records a payload that its receiver will acknowledge.</summary>
    public QueuedPayload OnSent(HeldMessage held, Instant now)
    {
        var payload = Uplink.Add(held.Length) with { IsLight = IsLight(held, now) };
        RaisePeak(Uplink.Delay, now);
        return payload;
    }

    /// <inheritdoc cref="UplinkBacklog.Measure"/>
    public void OnAcknowledged(QueuedPayload payload, TimeSpan lateness, Instant now)
    {
        Uplink.Measure(payload, lateness, areLinesFull: _network.Peak > TargetDelay);
        RaisePeak(Uplink.Delay, now);
    }

    public void OnSentToLeaves(long bytes, Instant now)
    {
        (_leaves ??= new LeafBacklog()).Add(bytes);
        if (_leaves.WantsSample)
            Wake(now);
    }

    public void OnPublished(HeldMessage held, Instant now)
    {
        _ownStream = held.Stream;
        _ownAllowance -= held.Length;
        _shares?.OnPublished(held);
        _throttle?.OnPublished(held.Length, held.IsChunk, now);
    }

    public void OnQueuesSampled(SendQueuesSampled sample, Turn turn)
    {
        if (_leaves is null)
            return;

        _leaves.Measure(sample, turn.Neighbours.Role?.PrimaryLeaves ?? []);
        RaisePeak(_leaves.Delay, turn.Now);
        if (_leaves.WantsSample)
            Wake(turn.Now);
    }

    public void Advance(Turn turn)
    {
        if (turn.Now < NextDeadline)
            return;

        OwnPeak = OwnPeak < Noticeable ? TimeSpan.Zero : PeakDecay * OwnPeak;
        RaisePeak(OwnDelay, turn.Now);
        Tally(turn);
        if (_reports?.AreAllIdle == true)
        {
            _reports = null;
            _throttle = null;
            _network = default;
        }

        NextDeadline = _reports is null && OwnPeak == TimeSpan.Zero ? Instant.Never : turn.Now + Tick;
        if (NextDeadline == Instant.Never)
        {
            _leaves?.OnLinesIdle();
            _shares = null;
            _ownAllowance = 0;
        }

        if (_leaves?.WantsSample == true)
            turn.Signal(new SendQueuesWanted(ForBroadcasts: true));
    }

    private bool IsOfLightOrigin(HeldMessage held, Instant now) =>
        held.Length <= UplinkBacklog.BurstBytes && !held.IsChunk && Shares.IsLight(held, now);

    private void Tally(Turn turn)
    {
        var contacts = turn.Neighbours.IsLeaf ? turn.Neighbours.Role?.Supernodes.Count ?? 0 : turn.Neighbours.Table.Count;

        // Up to three supernodes, a leaf hears them all. Among more, the swings of its own three would leave lines idle.
        _ownWeight = contacts switch { 0 or >= QueueReports.Voters => 0, < 3 => 1, _ => 0.5 };

        // The line of the only supernode is the whole network's.
        var isAlone = contacts == 0 && _leaves is not null;
        _network = isAlone ? new QueueReport(OwnDelay, OwnPeak) : _reports?.Tally(contacts, turn.Now) ?? default;

        // A supernode has the same work for every message, so half of a tree's queue keeps its line busy.
        var weight = turn.Neighbours.Role is null ? 1 : 2;
        var delay = _leaves is null ? _network.Delay : DelayForLeaves;
        _throttle?.Update(weight * delay, ComingDelay(turn.Now), memory.LastArrivalAt, turn.Now);
        _ownAllowance = IsCongested ? Shares.AllowanceOf(_ownStream, turn.Now) : 0;
    }

    /// <summary>
    /// Returns the delay that the rest of the arriving large messages will cause. Reports would show it only after further ones had been
    /// admitted. An origin may never send the rest, so it cannot exceed the target alone, and counts only while most lines are busy.
    /// </summary>
    private TimeSpan ComingDelay(Instant now)
    {
        if (_network.Delay == TimeSpan.Zero || memory.Count == 0 || Arriving is null)
            return TimeSpan.Zero;

        var latest = Math.Min(memory.Window.Count, RateSamples);
        var secondsPerByte = (now - memory.Window[^latest].ReceivedAt).TotalSeconds / latest / (memory.Bytes / memory.Window.Count);
        var seconds = Arriving.MissingBytesByOrigin.Sum(bytes => Math.Min(bytes * secondsPerByte / TypicalHops, TargetDelay.TotalSeconds));
        return Shorter(TimeSpan.FromSeconds(seconds), QueuesPerPath * _network.Delay);
    }

    private void RaisePeak(TimeSpan delay, Instant now)
    {
        if (delay < Noticeable)
            return;

        OwnPeak = Longer(OwnPeak, Capped(delay));
        Wake(now);
    }

    private void Wake(Instant now) => NextDeadline = Instant.Min(NextDeadline, now + Tick);
}
