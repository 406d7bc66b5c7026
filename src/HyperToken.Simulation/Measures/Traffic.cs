using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Simulation.Measures;

/// <summary>Broadcast and digest frames, as counted by one worker thread of the simulation.</summary>
internal sealed class Traffic
{
    /// <summary>A live frame's length field, its TLS record, and the headers of its TCP segment and its acknowledgement.</summary>
    private const int FramingBytes = 4 + 22 + (2 * 52);

    /// <summary>The public key and the signature that a live peer adds to each envelope and contact.</summary>
    private const int ProofBytes = 132;

    private static readonly int Kinds = (int)Enum.GetValues<FrameKind>().Max() + 1;
    private readonly long[] _frames = new long[Kinds];
    private readonly long[] _bytes = new long[Kinds];
    private readonly long[] _crossRegionBytes = new long[Kinds];

    public long PayloadFramesSent => _frames[(int)FrameKind.Broadcast];

    /// <summary>
    /// The number of payloads sent. A chunk counts as its fraction of a large payload, and a pack as its number of messages.
    /// </summary>
    public double PayloadsSent { get; private set; }

    /// <summary>The part of <see cref="PayloadsSent"/> that was sent on request for repair.</summary>
    public double RepairsSent { get; private set; }

    public double PayloadsReceived { get; private set; }

    public long ControlSent => Sum(_frames, FramePurpose.Control);

    public long DigestsSent => Sum(_frames, FramePurpose.Digest);

    public long PayloadBytes => Sum(_bytes, FramePurpose.Payload);

    public long ControlBytes => Sum(_bytes, FramePurpose.Control);

    public long DigestBytes => Sum(_bytes, FramePurpose.Digest);

    /// <summary>The bytes of all frames as live peers would send them.</summary>
    public long WireBytes { get; private set; }

    /// <summary>The number of frames that did not fit into their link's queue.</summary>
    public long DroppedFrames { get; set; }

    /// <summary>The number of broadcasts that their origin has refused.</summary>
    public int Refused { get; set; }

    public long HopsSum { get; private set; }

    public int HopsMax { get; private set; }

    public long Deliveries { get; private set; }

    public long DeliveredTwice { get; private set; }

    /// <summary>Returns the number of frames of one kind that were sent.</summary>
    public long SentOf(FrameKind kind) => _frames[(int)kind];

    /// <summary>Returns the bytes of the frames with one purpose that went from one region to another.</summary>
    public long CrossRegionBytesOf(FramePurpose purpose) => Sum(_crossRegionBytes, purpose);

    /// <summary>Counts a frame, whether or not it arrives.</summary>
    public void CountSent(Frame frame, bool crossesRegions = false)
    {
        var kind = frame.Kind;
        var length = FrameCodec.LengthOf(frame);
        var proofs = frame switch
        {
            BroadcastFrame => 1,
            FindNodeReplyFrame reply => reply.Contacts.Count,
            _ => 0,
        };
        WireBytes += length + FramingBytes + (proofs * ProofBytes);
        if (FramePurposes.Of(kind) == FramePurpose.Other)
            return;

        _frames[(int)kind]++;
        _bytes[(int)kind] += length;
        if (crossesRegions)
            _crossRegionBytes[(int)kind] += length;
        if (frame is not BroadcastFrame broadcast)
            return;

        PayloadsSent += PayloadsIn(broadcast);
        if (broadcast.Header.Plan == BroadcastPlan.Repair)
            RepairsSent += PayloadsIn(broadcast);
    }

    public void CountReceived(Frame frame)
    {
        if (frame is BroadcastFrame broadcast)
            PayloadsReceived += PayloadsIn(broadcast);
    }

    public void CountDelivered(int hops, bool isFirst)
    {
        if (!isFirst)
        {
            DeliveredTwice++;
            return;
        }

        Deliveries++;
        HopsSum += hops;
        HopsMax = Math.Max(HopsMax, hops);
    }

    public void Add(Traffic other)
    {
        for (var kind = 0; kind < Kinds; kind++)
        {
            _frames[kind] += other._frames[kind];
            _bytes[kind] += other._bytes[kind];
            _crossRegionBytes[kind] += other._crossRegionBytes[kind];
        }

        PayloadsSent += other.PayloadsSent;
        RepairsSent += other.RepairsSent;
        PayloadsReceived += other.PayloadsReceived;
        WireBytes += other.WireBytes;
        DroppedFrames += other.DroppedFrames;
        Refused += other.Refused;
        HopsSum += other.HopsSum;
        HopsMax = Math.Max(HopsMax, other.HopsMax);
        Deliveries += other.Deliveries;
        DeliveredTwice += other.DeliveredTwice;
    }

    /// <summary>Returns a fraction for a chunk. A pack has no single body to open, and counts as its number of messages.</summary>
    public static double PayloadsIn(BroadcastFrame frame) =>
        frame.Envelope.TryOpen(out var body) ? 1.0 / body.ChunkCount : frame.Envelope.Count;

    private static long Sum(long[] counts, FramePurpose purpose)
    {
        var sum = 0L;
        for (var kind = 0; kind < Kinds; kind++)
        {
            if (FramePurposes.Of((FrameKind)kind) == purpose)
                sum += counts[kind];
        }

        return sum;
    }
}

/// <summary>The purpose of a frame, as reports distinguish it.</summary>
internal enum FramePurpose
{
    /// <summary>Not part of a broadcast: joining, lookups, pings and routed messages.</summary>
    Other = 0,

    /// <summary>Carries a broadcast, under any plan, including repair.</summary>
    Payload = 1,

    /// <summary>Acknowledges, offers, requests or fetches a broadcast.</summary>
    Control = 2,

    /// <summary>Lists the messages that a peer has.</summary>
    Digest = 3,
}

/// <summary>Maps the kinds of frames to their purpose.</summary>
internal static class FramePurposes
{
    /// <summary>The kinds of control frames that results list, by number. A further one would shift the columns of the CSV.</summary>
    public static readonly IReadOnlyList<FrameKind> ControlKinds =
        [.. Enum.GetValues<FrameKind>().Where(kind => Of(kind) == FramePurpose.Control && kind != FrameKind.Decline)];

    /// <summary>Returns the purpose of a kind of frame.</summary>
    public static FramePurpose Of(FrameKind kind) => kind switch
    {
        FrameKind.Broadcast => FramePurpose.Payload,
        FrameKind.Ack or FrameKind.Offer or FrameKind.Have or FrameKind.Want or FrameKind.Serve or FrameKind.Done or FrameKind.Fetch
            or FrameKind.Decline => FramePurpose.Control,
        FrameKind.Digest => FramePurpose.Digest,
        _ => FramePurpose.Other,
    };

    /// <summary>Whether a broadcast is unfinished while such a frame is in flight.</summary>
    public static bool BelongsToBroadcast(FrameKind kind) => Of(kind) is FramePurpose.Payload or FramePurpose.Control;
}
