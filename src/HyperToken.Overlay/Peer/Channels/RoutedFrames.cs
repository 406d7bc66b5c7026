using Google.Protobuf;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Wire;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Peer.Channels;

/// <summary>
/// Sends frames as direct messages to participants that cannot be dialled, as behind a firewall. Most of those have crashed, so a
/// participant gets only a greeting now and then, until a frame has come back from it the same way.
/// </summary>
/// <param name="router">Routes the messages.</param>
/// <param name="messages">Numbers them.</param>
/// <param name="verifier">Verifies their senders' contact records, or null if peers do not sign.</param>
/// <param name="self">Returns the peer's latest contact record.</param>
internal sealed class RoutedFrames(DirectRouter router, MessageFactory messages, ContactVerifier? verifier, Func<Contact> self)
{
    private const int MaxContacts = 1024;

    /// <summary>A peer that restarts must not stay out for long, so a failed dial is repeated after this time.</summary>
    private static readonly TimeSpan RedialAfter = TimeSpan.FromSeconds(10);

    /// <summary>A dial holds frames up for seconds, so there is none while they arrive without it.</summary>
    private static readonly TimeSpan RedialAfterWhileHeard = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan GreetingInterval = TimeSpan.FromSeconds(2);

    // The oldest failure comes first.
    private readonly OrderedDictionary<PeerId, Detour> _detours = [];

    /// <summary>Returns the frame in a direct message and its alleged sender, or null if the message is malformed.</summary>
    public static (Contact From, ChannelFrame Frame)? Read(EnvelopeBody message) =>
        ProtobufReader.TryParse(RoutedFrame.Parser, message.Payload.Span) is { } routed && ContactCodec.TryRead(routed.Sender, out var from)
        && FrameCodec.TryDecode(new EncodedFrame(routed.Frame.Memory, Tail: default), int.MaxValue, out var decoded) == FrameError.None
        && decoded is ChannelFrame frame
            ? (from, frame)
            : null;

    public bool IsUndialable(in PeerId id, Instant now) => _detours.TryGetValue(id, out var detour) && now < detour.RedialAt;

    public void OnDialFailed(in PeerId id, Instant now)
    {
        var detour = DetourTo(id);
        detour.RedialAt = now + (now < detour.HeardUntil ? RedialAfterWhileHeard : RedialAfter);
    }

    public bool TrySend(Contact to, ChannelFrame frame, Turn network)
    {
        if (to.Mode == ContactMode.Leaf || network.Neighbours.IsLeaf || Meeting.Rendezvous.Handles(frame.Content))
            return false;

        var detour = DetourTo(to.Id);
        if (network.Now >= detour.HeardUntil)
        {
            if (frame.Content is not GreetingFrame || network.Now < detour.NextGreetingAt)
                return false;

            detour.NextGreetingAt = network.Now + GreetingInterval;
        }

        var encoded = frame.Encode();
        var message = new RoutedFrame
        {
            Sender = ContactCodec.ToRecord(self()),
            Frame = ByteString.CopyFrom([.. encoded.Head.Span, .. encoded.Tail.Span]),
        };
        router.Send(messages.ComposeInternal(InternalMessageTypes.Channel, message.ToByteArray(), to.Id, network.Now), network);
        return true;
    }

    /// <summary>Returns the frame in a direct message and its sender, or null if either is invalid.</summary>
    public (Contact From, ChannelFrame Frame)? Open(EnvelopeBody message, Instant now)
    {
        if (Read(message) is not var (named, frame) || named.Id != message.Origin || Meeting.Rendezvous.Handles(frame.Content)
            || (verifier is null ? [named] : verifier.Filter(named.Id, [named], now)) is not [{ Mode: ContactMode.Server } from])
            return null;

        // The sender's dial has failed, but this peer's may work. So the first answer tries that.
        var detour = DetourTo(from.Id);
        detour.HeardUntil = now + RedialAfterWhileHeard;
        if (now < detour.RedialAt)
            detour.RedialAt = detour.HeardUntil;

        return (from, frame);
    }

    private Detour DetourTo(in PeerId id)
    {
        if (_detours.TryGetValue(id, out var known))
            return known;

        if (_detours.Count == MaxContacts)
            _detours.RemoveAt(0);

        var detour = new Detour();
        _detours.Add(id, detour);
        return detour;
    }

    private sealed class Detour
    {
        public Instant RedialAt { get; set; }

        public Instant HeardUntil { get; set; }

        public Instant NextGreetingAt { get; set; }
    }
}
