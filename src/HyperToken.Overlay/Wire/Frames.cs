using System.Net;
using Google.Protobuf;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;

namespace HyperToken.Overlay.Wire;

/// <summary>A message between two peers. Frames are immutable, so one frame can be sent to many contacts.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public closed record Frame
{
    /// <summary>The frame's kind on the wire.</summary>
    public abstract FrameKind Kind { get; }

    /// <summary>The broadcast that the frame carries, for the whole network or in a channel. Null for a control frame.</summary>
    internal virtual BroadcastFrame? Payload => null;
}

/// <summary>The first frame that each side sends on a new link.</summary>
/// <param name="Contact">The sender's contact record.</param>
internal sealed record HelloFrame(Contact Contact) : Frame
{
    /// <summary>A hello with this many announcements, each of this length, fits into any frame.</summary>
    internal const int MaxAnnouncements = 128, MaxAnnouncementLength = 128;

    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Hello;

    /// <summary>The extensions to protocol version 1 that the sender accepts over this link.</summary>
    internal LinkAbilities Abilities { get; init; }

    /// <summary>What the protocols on top of the overlay tell every neighbour before its first frame.</summary>
    internal IReadOnlyList<string> Announcements { get; init; } = [];

    /// <summary>Where the sender sees the receiver, if it knows. The port is the one that the sender has dialled, or else 0.</summary>
    internal IPEndPoint? SeenAt { get; init; }
}

/// <summary>The extensions to protocol version 1 that a peer accepts over a link. The values are on the wire.</summary>
[Flags]
internal enum LinkAbilities : ulong
{
    None = 0,

    /// <summary>Bits 0 to 5 and 7 to 12. A peer whose hello lacks one of them is refused, so no frame depends on them.</summary>
    Required = 0b1_1111_1011_1111,

    /// <summary>
    /// <see cref="DeclineFrame.IsTooLong"/>, <see cref="RouteOutcome.TooLong"/> and <see cref="RouteOutcome.Busy"/>. Peers without this
    /// flag get no such frame, and <see cref="RouteOutcome.NoRoute"/>.
    /// </summary>
    RefusalCauses = 8192,

    /// <summary>
    /// <see cref="RouteOutcome.Rejected"/> and <see cref="RouteOutcome.Undecided"/>. Peers without this flag get
    /// <see cref="RouteOutcome.NoRoute"/>.
    /// </summary>
    Verdicts = 65536,

    /// <summary><see cref="ChannelFrame"/>. Peers without this flag are neither keepers nor carriers of channels.</summary>
    Channels = 131072,

    /// <summary><see cref="LossProbeFrame"/>.</summary>
    LossProbes = 262144,

    All = Required | RefusalCauses | Verdicts | Channels | LossProbes,

    /// <summary>
    /// Broadcasts without a signature, from other members of a <see cref="Broadcast.Signatures.ClosedCluster"/>. It depends on settings, so
    /// it is not in <see cref="All"/>.
    /// </summary>
    ClosedCluster = 64,

    // A protocol on top of the overlay has 16384.
}

/// <summary>A frame of a protocol that runs on top of the overlay. The overlay carries its message, and does not read it.</summary>
internal abstract record ProtocolFrame : Frame
{
    public abstract IMessage Content { get; }
}

/// <summary>Asks whether the receiver is alive.</summary>
/// <param name="Request">The request number, which the response repeats.</param>
internal sealed record PingFrame(ulong Request) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Ping;

    /// <summary>A ping whose response is not tracked. The response's arrival alone shows that the contact is alive.</summary>
    internal static PingFrame Untracked { get; } = new(0);
}

/// <summary>Answers a <see cref="PingFrame"/>.</summary>
/// <param name="Request">The number of the ping.</param>
internal sealed record PongFrame(ulong Request) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Pong;
}

/// <summary>Asks for the contacts closest to an id (Maymounkov and Mazières 2002, section 2.3).</summary>
/// <param name="Request">The request number, which the response repeats. It identifies the lookup.</param>
/// <param name="Target">The id to search for.</param>
/// <param name="Count">The number of contacts to return, 1 to 255.</param>
internal sealed record FindNodeFrame(ulong Request, PeerId Target, int Count) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.FindNode;
}

/// <summary>Answers a <see cref="FindNodeFrame"/>.</summary>
/// <param name="Request">The number of the request.</param>
/// <param name="Contacts">The closest contacts that the sender knows, closest first.</param>
internal sealed record FindNodeReplyFrame(ulong Request, IReadOnlyList<Contact> Contacts) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.FindNodeReply;
}

/// <summary>A broadcast message on one hop.</summary>
/// <param name="Header">The part that every forwarder rewrites.</param>
/// <param name="Envelope">The part that is never changed.</param>
internal sealed record BroadcastFrame(HopHeader Header, Envelope Envelope) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Broadcast;

    internal override BroadcastFrame Payload => this;

    /// <summary>Null unless lines are full. This is not on the wire.</summary>
    internal Pacing? Pacing { get; init; }
}

/// <summary>The part of a broadcast frame that changes from hop to hop.</summary>
/// <param name="Id">The message's id, which identifies duplicates without decoding the envelope.</param>
/// <param name="Plan">The plan by which the receiver forwards the message.</param>
/// <param name="TimeToLive">The number of hops that may follow this one, 0 to 255.</param>
/// <param name="Hops">The number of hops made on arrival, 1 to 255.</param>
/// <param name="Height">Tree plan: the receiver forwards to its buckets below this index, 0 to 256. It is 0 in all other plans.</param>
/// <param name="WantsReach">Tree plan: whether the origin asks for the number of peers reached.</param>
/// <param name="Age">
/// The message's age in whole seconds, 0 to <see cref="MaxAge"/>, as far as the sender knows. The repair plan puts the age into
/// the time to live instead.
/// </param>
internal readonly record struct HopHeader(
    MessageId Id, BroadcastPlan Plan, byte TimeToLive, byte Hops, ushort Height = 0, bool WantsReach = false, byte Age = 0)
{
    /// <summary>The highest age that a header can hold, in seconds. Older messages carry this value.</summary>
    public const byte MaxAge = 127;

    /// <summary>Headers give ages in whole seconds.</summary>
    internal static readonly TimeSpan AgeResolution = TimeSpan.FromSeconds(1);

    /// <summary>Tree plan: the regions that the receiver forwards to, or null for all. It is sent only to peers with a region.</summary>
    internal RegionScope? Scope { get; init; }

    /// <summary>Returns the header for the next hop.</summary>
    internal HopHeader Next() =>
        this with { TimeToLive = (byte)Math.Max(0, TimeToLive - 1), Hops = (byte)Math.Min(byte.MaxValue, Hops + 1) };
}

/// <summary>A message on its way to one peer.</summary>
/// <param name="Id">The message's id.</param>
/// <param name="Target">The peer that the message is for.</param>
/// <param name="TimeToLive">The number of hops that may follow this one, 0 to 255.</param>
/// <param name="Envelope">The message itself.</param>
internal sealed record RouteFrame(MessageId Id, PeerId Target, byte TimeToLive, Envelope Envelope) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Route;
}

/// <summary>Reports the outcome of a routed message. It travels back along the message's path.</summary>
/// <param name="Id">The message's id.</param>
/// <param name="Outcome">Whether the message was delivered.</param>
internal sealed record RouteResultFrame(MessageId Id, RouteOutcome Outcome) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.RouteResult;

    /// <inheritdoc cref="AckFrame.MayWait"/>
    internal bool MayWait { get; init; }
}

/// <summary>The outcome of a routed message. The values are on the wire.</summary>
internal enum RouteOutcome : byte
{
    /// <summary>The target has received the message.</summary>
    Delivered = 1,

    /// <summary>No peer closer to the target was known, or the time to live was spent.</summary>
    NoRoute = 2,

    /// <summary>The target accepts no message of this length.</summary>
    TooLong = 3,

    /// <summary>A peer on the way has too many messages in flight.</summary>
    Busy = 4,

    /// <summary>The target's validator has rejected the message.</summary>
    Rejected = 5,

    /// <summary>The target has dropped the message, because its validator has given no verdict.</summary>
    Undecided = 6,
}

/// <summary>Announces that the sender leaves the network, so that the receiver can forget it without waiting for time-outs.</summary>
internal sealed record GoodbyeFrame : Frame
{
    /// <summary>The only instance.</summary>
    public static readonly GoodbyeFrame Instance = new();

    private GoodbyeFrame()
    {
    }

    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Goodbye;
}
