using System.Diagnostics;
using HyperToken.Actors;
using HyperToken.Messaging.Status;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Operations;

/// <summary>
/// Remembers from whom a peer has got its latest traced broadcasts, and to whom it has sent them. The peer's actor writes, and any thread
/// may read. While nothing is traced, a frame costs one read of a flag.
/// </summary>
internal sealed class HopRecorder(PeerId self) : IPeerProtocol
{
    /// <summary>Long enough for a failover.</summary>
    private static readonly TimeSpan RecordingTime = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly List<Recording> _recordings = [];
    private volatile bool _isRecording;
    private long _recordingSince;
    private int _expectedOwn;

    public static long WallClockMicros => (DateTime.UtcNow - DateTime.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    /// <summary>A type of message that is recorded beside traces, or null.</summary>
    public string? AlsoRecordedType { get; set; }

    /// <summary>Returns the recorder of a peer. It records from the first call on.</summary>
    public static HopRecorder Of(HyperTokenPeer peer) => peer.Protocols.FindOrAttach(() => new HopRecorder(peer.Id));

    /// <summary>Call this before publishing a traced broadcast, because its first frames leave before the caller learns its id.</summary>
    public void ExpectOwn()
    {
        lock (_lock)
        {
            _expectedOwn++;
            KeepRecording();
        }
    }

    public bool OnDelivered(in DeliveredMessage delivery)
    {
        RecordArrival(delivery, isCarrier: false);
        return false;
    }

    public void OnChannelStatusAsked(in DeliveredMessage delivery, bool isMember) => RecordArrival(delivery, isCarrier: !isMember);

    public void OnSent(Contact to, BroadcastFrame frame)
    {
        if (!_isRecording)
            return;

        lock (_lock)
        {
            if (Stopwatch.GetElapsedTime(_recordingSince) > RecordingTime)
            {
                _isRecording = false;
                _expectedOwn = 0;
                return;
            }

            if (_expectedOwn > 0 && frame.Header.Hops == 1)
                BeginOwn(frame.Envelope);

            foreach (var recording in _recordings)
            {
                if (recording.IsIn(frame.Envelope) && recording.Sent.Count < HopReport.MaxSent)
                    recording.Sent.Add(new TracedCopy(to.Id.Prefix, frame.Header.Height));
            }
        }
    }

    /// <summary>Returns null if the broadcast has not passed this peer, or later ones have displaced it.</summary>
    public HopReport? ReportOn(MessageId id, string name)
    {
        lock (_lock)
            return _recordings.Find(each => each.Id == id) is { } found ? found.Report with { Name = name, Sent = [.. found.Sent] } : null;
    }

    /// <summary>Returns the report of the origin, even if it had nobody to send the broadcast to.</summary>
    public HopReport ReportOnOwn(MessageId id, string name, long calledAtMicros) =>
        (ReportOn(id, name) ?? new HopReport(self.Prefix, name)) with { AtMicros = calledAtMicros };

    private bool IsTraced(EnvelopeBody message) => message.Type == AlsoRecordedType || TraceQuestion.TryRead(message) is not null;

    private void RecordArrival(in DeliveredMessage delivery, bool isCarrier)
    {
        if (delivery.Source is not (var from, { Payload: { } frame }) || !IsTraced(delivery.Message))
            return;

        var report = new HopReport(self.Prefix, Name: "")
        {
            Arrival = new TracedCopy(from.Id.Prefix, frame.Header.Height),
            IsRepair = frame.Header.Plan == BroadcastPlan.Repair,
            IsCarrier = isCarrier,
            Hops = frame.Header.Hops,
            AtMicros = WallClockMicros,
        };
        lock (_lock)
            Begin(delivery.Message, frame.Envelope, report);
    }

    private void BeginOwn(Envelope envelope)
    {
        foreach (var message in envelope.OpenAll())
        {
            if (message.Origin != self || !IsTraced(message) || _recordings.Exists(each => each.Id == message.Id))
                continue;

            _expectedOwn = Math.Max(0, _expectedOwn - 1);
            Begin(message, envelope, new HopReport(self.Prefix, Name: ""));
        }
    }

    private void Begin(EnvelopeBody message, Envelope envelope, HopReport report)
    {
        if (_recordings.Count == StatusQuestion.MaxAtOnce)
            _recordings.RemoveAt(0);

        _recordings.Add(new Recording(message.Id, envelope.Stream, message.Sequence, report));
        KeepRecording();
    }

    private void KeepRecording()
    {
        _recordingSince = Stopwatch.GetTimestamp();
        _isRecording = true;
    }

    private sealed record Recording(MessageId Id, StreamId Stream, ulong Sequence, HopReport Report)
    {
        public List<TracedCopy> Sent { get; } = [];

        /// <summary>The id of a frame does not tell, because a pack has that of its last message.</summary>
        public bool IsIn(Envelope envelope) =>
            envelope.Stream == Stream && envelope.Range.First <= Sequence && Sequence <= envelope.Range.Last;
    }
}
