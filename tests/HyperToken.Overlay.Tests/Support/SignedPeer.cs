using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Support;

/// <summary>A peer on a network, with a key. The test carries its frames by hand.</summary>
internal sealed class SignedPeer : IDisposable
{
    private readonly PeerSettings _settings;
    private ulong _incarnation;

    public SignedPeer(string name, PeerSettings? settings = null)
    {
        _settings = settings ?? new PeerSettings { Strategy = RoutingStrategy.Naive };
        Contact = Contact.Sign(Keys, $"ws://{name}/overlay");
        Memory = new MessageMemory(_settings.Broadcast.Repair);
        Peer = Start(Instant.Zero);
    }

    public MessageMemory Memory { get; }

    public KeyPair Keys { get; } = KeyPair.Generate();

    public Contact Contact { get; }

    public RecordingOutput Host { get; } = new();

    public LocalPeer Peer { get; private set; }

    public PeerCounters Counters => Peer.Peer.Counters;

    public void Restart(Instant now) => Peer = Start(now);

    public void Meet(Contact other, Instant now) => Peer.Handle(new LinkOpened(other), now);

    /// <summary>Returns the payloads sent since the last call, as their receivers would read them.</summary>
    public List<BroadcastFrame> TakePayloads() =>
        Host.TakeSent<BroadcastFrame>().ConvertAll(sent => sent.Frame with { Envelope = Envelope.FromWire(sent.Frame.Envelope.Bytes) });

    /// <summary>Hands the frames of one type that were sent since the last call to another peer.</summary>
    public List<FrameVerdict> Carry<TFrame>(SignedPeer to, Instant now)
        where TFrame : Frame => Host.TakeSent<TFrame>().ConvertAll(sent => to.Peer.Receive(Contact, sent.Frame, now));

    public void Dispose() => Keys.Dispose();

    private LocalPeer Start(Instant now) =>
        new(Contact, _settings, ++_incarnation, new RandomSource(1), now, Host, table: null, memory: Memory, keys: Keys);
}
