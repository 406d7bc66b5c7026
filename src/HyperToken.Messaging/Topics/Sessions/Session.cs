using System.Buffers;
using Google.Protobuf;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// Carries items (encoded <see cref="SessionItem"/> messages) to and from one other node, each once and in order, over any available links.
/// Like TCP, it numbers segments and acknowledges them cumulatively. Links lose segments only when they break, so the sender never
/// retransmits on a time-out: it probes, and the receiver reports the gap. All topics share the session, so their messages share packets.
/// </summary>
internal sealed class Session(TopicContext context, IRouterOutput output, PeerId peer, ulong number)
{
    /// <summary>A node that leaves a probe unanswered for this long counts as silent, and stops blocking publishers and syncs.</summary>
    public static readonly TimeSpan SilenceThreshold = TimeSpan.FromSeconds(3);

    /// <summary>The limits on unacknowledged data. Both are far below a link's queue capacity for frames that it must not drop.</summary>
    private const int WindowSegments = 256, WindowBytes = 256 << 10;

    private const int MaxSegmentBytes = 30 << 10;
    private const int HeaderBytes = 128;

    /// <summary>
    /// This many items are sent without waiting for more, because a packet's fixed cost is then small beside that of its items.
    /// </summary>
    private const int BatchThreshold = 16;

    /// <summary>The highest <c>max-payload</c> of any peer, plus an allowance for headers.</summary>
    private const int MaxItemBytes = 64 << 20;

    /// <summary>An acknowledgement costs as much as a segment, so it waits this long to be piggybacked on a segment.</summary>
    private static readonly TimeSpan AckDelay = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(5);

    private readonly Pacer _pacer = new();
    private readonly Queue<byte[]> _unsent = [];
    private readonly Queue<(byte[] Segment, Instant SentAt)> _unacknowledged = [];
    private readonly Queue<(byte[] Item, ulong LastSegment)> _inFlight = [];
    private ArrayBufferWriter<byte>? _partial;
    private int _sentBytesOfFirstItem;
    private int _unacknowledgedBytes;
    private ulong _sent;
    private ulong _received;
    private ulong? _gapReportedAfter;
    private (int Segments, int Bytes, Instant Since) _pendingAck = (0, 0, Instant.Never);
    private (bool Answer, bool Gap) _due;
    private (long Micros, Instant At)? _clockOffset;
    private Instant _probePendingSince = Instant.Never;
    private Instant _probeAt;

    public ulong Number => number;

    /// <summary>The other side's number for this session, or 0 until it has answered.</summary>
    public ulong RemoteNumber { get; set; }

    public long UnsentBytes { get; private set; }

    /// <summary>The time at which the last packet arrived.</summary>
    public Instant LastReceivedAt { get; private set; }

    /// <summary>
    /// The send time of the latest packet that is known to have arrived. Unlike <see cref="LastReceivedAt"/>, a process pause cannot make
    /// it too recent.
    /// </summary>
    public Instant LastAckedSendTime { get; private set; }

    /// <summary>Whether <see cref="LastAckedSendTime"/> has to stay recent. Otherwise the probes of one side are enough for both.</summary>
    public bool KeepsProbing { get; set; }

    public bool IsSilent => SilentFor >= SilenceThreshold;

    public TimeSpan SilentFor => context.Now - Instant.Min(_probePendingSince, context.Now);

    public bool IsAllAcknowledged => _unsent.Count + _unacknowledged.Count == 0;

    public Instant NextDeadline =>
        Instant.EarliestOf(_probeAt, _pendingAck.Since + AckDelay, IsSilent ? Instant.Never : _probePendingSince + SilenceThreshold);

    /// <summary>The time at which items held back for batching must be sent, or null if there are none.</summary>
    public Instant? BatchDeadline =>
        _unsent.Count is > 0 and < BatchThreshold && UnsentBytes < MaxSegmentBytes && context.Now < _pacer.NextSegmentAt
        && !context.IsStopping
            ? _pacer.NextSegmentAt
            : null;

    /// <summary>The items that have not been sent yet, so the other side cannot have them.</summary>
    public IEnumerable<byte[]> Unsent => _unsent;

    /// <summary>The items that have been sent, and may or may not have arrived.</summary>
    public IEnumerable<byte[]> InFlight => _inFlight.Select(each => each.Item);

    public SessionReceipt Receipt => new() { To = RemoteNumber, Received = _received };

    /// <summary>Returns the items that the other side lacks. Without its receipt for this session, all unacknowledged ones count.</summary>
    public IEnumerable<byte[]> MissingFrom(SessionReceipt? receipt) =>
        _inFlight.Where(each => receipt?.To != number || each.LastSegment > receipt.Received).Select(each => each.Item).Concat(_unsent);

    /// <summary>
    /// Converts a local time to the other node's. The result is too early by one packet's travel time, and never too late.
    /// </summary>
    public long RemoteTimeOf(Instant time) => time.Micros + (_clockOffset?.Micros ?? 0);

    public void Add(byte[] item)
    {
        _unsent.Enqueue(item);
        UnsentBytes += item.Length;
    }

    /// <summary>Sends as many segments as the window allows, and any response that is due.</summary>
    public void Flush()
    {
        // Send nothing new to a silent node: if this session ends, only unsent items can go to another node without risking duplicates.
        var isBatching = BatchDeadline is not null;
        while (!isBatching && _unsent.Count > 0 && _unacknowledged.Count < WindowSegments
            && _unacknowledgedBytes < WindowBytes && !IsSilent)
        {
            if (_unacknowledged.Count == 0 && _probePendingSince == Instant.Never)
                _probeAt = context.Now + ProbeInterval;

            var segment = TakeSegment(++_sent);
            _unacknowledged.Enqueue((segment, context.Now));
            _unacknowledgedBytes += segment.Length;
            _pacer.OnSegmentSent(context.Now);
            Send(_sent, segment);
        }

        if (_due is not (false, false) || _pendingAck.Segments >= WindowSegments / 4 || _pendingAck.Bytes >= WindowBytes / 4)
            Send(_sent, segment: null);
    }

    /// <summary>Sends a probe or a delayed acknowledgement if one is due.</summary>
    public void Advance()
    {
        if (context.Now >= _probeAt)
            Probe();
        else if (context.Now >= _pendingAck.Since + AckDelay)
            Send(_sent, segment: null);
    }

    /// <summary>Asks the other side which segments it has received.</summary>
    public void Probe()
    {
        _probePendingSince = Instant.Min(_probePendingSince, context.Now);
        _probeAt = context.Now + ProbeInterval;
        Send(_sent, segment: null, isProbe: true);
    }

    public void SendClose() => Send(_sent, segment: null, isLast: true);

    /// <summary>
    /// Processes a packet, and passes on the items that it completes. Returns false if the bytes that form no complete item exceed the
    /// maximum length of an item.
    /// </summary>
    public bool OnPacket(SessionPacket packet, Action<ReadOnlyMemory<byte>> onItem)
    {
        // The largest offset comes from the fastest packet, and so is the most accurate. It expires, because clocks drift.
        var offset = packet.Clock - context.Now.Micros;
        if (_clockOffset is not { } known || offset > known.Micros || context.Now - known.At > 2 * IdleInterval)
            _clockOffset = (offset, context.Now);

        _due.Answer |= packet.IsProbe;

        // The other side has not learned this session's number yet, so the packet acknowledges nothing.
        if (packet.To != number)
            return true;

        LastReceivedAt = context.Now;
        OnAcknowledgement(packet);
        if (packet.Segment.IsEmpty || packet.Sent != _received + 1)
        {
            // One gap is reported once, however many segments follow it.
            _due.Gap |= packet.Sent > _received && (packet.IsProbe || _gapReportedAfter != _received);
            _gapReportedAfter = _due.Gap ? _received : _gapReportedAfter;
            return true;
        }

        _received++;
        _pacer.OnSegmentReceived(TimeSpan.FromMicroseconds(Math.Clamp(_clockOffset.Value.Micros - offset, 0, int.MaxValue)), context.Now);
        _pendingAck = (_pendingAck.Segments + 1, _pendingAck.Bytes + packet.Segment.Length, Instant.Min(_pendingAck.Since, context.Now));
        return ReadItems(packet.Segment.Memory, onItem);
    }

    private void OnAcknowledgement(SessionPacket packet)
    {
        var before = _unacknowledged.Count;
        while (_unacknowledged.Count > 0 && _sent - (ulong)_unacknowledged.Count < packet.Received)
        {
            var (segment, sentAt) = _unacknowledged.Dequeue();
            _unacknowledgedBytes -= segment.Length;
            LastAckedSendTime = Instant.Max(LastAckedSendTime, sentAt);
        }

        while (_inFlight.TryPeek(out var oldest) && oldest.LastSegment <= packet.Received)
            _inFlight.Dequeue();

        // Only a response to a probe or a new acknowledgement proves that our packets arrive.
        if (packet.IsAnswer && _probePendingSince != Instant.Never)
            LastAckedSendTime = Instant.Max(LastAckedSendTime, _probePendingSince);
        if (packet.IsAnswer || _unacknowledged.Count < before || (IsAllAcknowledged && _probePendingSince == Instant.Never))
        {
            _probePendingSince = Instant.Never;
            _probeAt = context.Now + (_unacknowledged.Count == 0 ? IdleInterval : ProbeInterval);
        }

        if (KeepsProbing && _probePendingSince == Instant.Never)
            _probeAt = Instant.Min(_probeAt, LastAckedSendTime + IdleInterval);
        if (!packet.HasGap)
            return;

        var next = _sent - (ulong)_unacknowledged.Count;
        foreach (var (segment, _) in _unacknowledged)
            Send(++next, segment);
    }

    /// <summary>
    /// Passes on the complete items, and buffers the rest. Each item is one protobuf field, which states its length. Returns false if the
    /// rest is too long.
    /// </summary>
    private bool ReadItems(ReadOnlyMemory<byte> bytes, Action<ReadOnlyMemory<byte>> onItem)
    {
        if (_partial is not null)
        {
            _partial.Write(bytes.Span);
            bytes = _partial.WrittenMemory;
        }

        for (var rest = bytes; ProtobufReader.TryReadField(ref rest, out _, out _, out _); bytes = rest)
        {
            _partial = null;
            onItem(bytes[..^rest.Length]);
        }

        if (_partial is null && !bytes.IsEmpty)
            (_partial = new ArrayBufferWriter<byte>()).Write(bytes.Span);

        return bytes.Length <= MaxItemBytes;
    }

    /// <summary>
    /// Takes the next segment from the unsent items. A segment that travels through other peers is a message, and must not be longer than
    /// they allow.
    /// </summary>
    private byte[] TakeSegment(ulong segmentNumber)
    {
        var segment = new byte[Math.Min(
            UnsentBytes, Math.Clamp(context.PeerSettings.Broadcast.MaxPayloadBytes - HeaderBytes, 1, MaxSegmentBytes))];
        UnsentBytes -= segment.Length;
        for (var remaining = segment.AsSpan(); !remaining.IsEmpty;)
        {
            var item = _unsent.Peek();
            var part = item.AsSpan(_sentBytesOfFirstItem, Math.Min(item.Length - _sentBytesOfFirstItem, remaining.Length));
            part.CopyTo(remaining);
            remaining = remaining[part.Length..];
            _sentBytesOfFirstItem = (_sentBytesOfFirstItem + part.Length) % item.Length;
            if (_sentBytesOfFirstItem == 0)
                _inFlight.Enqueue((_unsent.Dequeue(), segmentNumber));
        }

        return segment;
    }

    private void Send(ulong sent, byte[]? segment, bool isProbe = false, bool isLast = false)
    {
        output.Send(peer, new SessionPacket
        {
            Life = context.Self.Incarnation,
            From = number,
            To = RemoteNumber,
            Clock = context.Now.Micros,
            Sent = sent,
            Received = _received,
            Segment = segment is null ? ByteString.Empty : UnsafeByteOperations.UnsafeWrap(segment),
            IsProbe = isProbe,
            IsAnswer = _due.Answer,
            HasGap = _due.Gap,
            IsLast = isLast,
        });
        _due = default;
        _pendingAck = (0, 0, Instant.Never);
    }
}
