using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Validation;

/// <summary>Networks in which every validator takes the payload for the content id, and rejects an empty one.</summary>
public sealed class ContentIdTests
{
    private const string Coin = "coin";

    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(900);

    private VirtualNetwork _network = null!;

    private VirtualNode Receiver => _network.Nodes[^1];

    [Theory]
    [InlineData(10)]
    [InlineData(200_000)]
    public void Five_publishers_of_one_payload_should_cause_one_delivery_and_no_gap(int length)
    {
        Join(30);
        var others = _network.Nodes[5..];
        var placeholders = 0;
        Receiver.Signalled = signal => placeholders += (signal as BroadcastsDeclined)?.Messages.Length ?? 0;

        _network.Nodes[..5].ForEach(node => Broadcast(node, new byte[length]));
        _network.RunFor(Moment);
        Assert.All(others, node => Assert.Equal((1, 4), (node.Delivered.Count, node.Counters.ContentRepeats)));
        Assert.Equal(4, placeholders);

        _network.Nodes[..5].ForEach(node => Broadcast(node, [1, (byte)_network.Nodes.IndexOf(node)]));
        _network.RunFor(TimeSpan.FromMinutes(5));
        Assert.All(others, node => Assert.Equal((6, 0), (node.Delivered.Count, node.Counters.Missed)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Each_message_of_a_pack_should_have_its_own_id(bool hasJunk)
    {
        Join(10);
        var hasSentPack = false;
        _network.Sent = (_, frame) => hasSentPack |= frame is BroadcastFrame { Envelope.Count: > 5 };

        for (var i = 0; i < 20; i++)
        {
            byte[] payload = hasJunk && i == 7 ? [] : [(byte)(i / 4)];
            _network.Nodes[0].Do(peer => peer.BroadcastPacked(Coin, payload, _network.Now));
        }

        _network.RunFor(TimeSpan.FromSeconds(30));

        Assert.True(hasSentPack);
        Assert.Equal([0, 1, 2, 3, 4], Receiver.Delivered.Select(message => (int)message.Payload.Span[0]).Order());
    }

    [Fact]
    public void The_same_id_should_be_new_for_another_type()
    {
        Join(3);

        Broadcast(_network.Nodes[0], [1]);
        Broadcast(_network.Nodes[0], [1], type: "poker");
        _network.RunFor(Moment);

        Assert.Equal(2, Receiver.Delivered.Count);
    }

    [Fact]
    public void An_id_should_outlive_a_crash_and_the_retention()
    {
        Join(3);
        Broadcast(_network.Nodes[0], [1]);
        _network.RunFor(Receiver.Memory.Keeps);
        Receiver.Restart(keepsMemory: true);
        Receiver.Validate(Judge);
        Receiver.Do(peer => peer.Join([_network.Nodes[0].Contact], _network.Now));
        _network.RunFor(TimeSpan.FromSeconds(5));

        Broadcast(_network.Nodes[1], [1]);
        _network.RunFor(TimeSpan.FromSeconds(5));

        Assert.Equal((1, 1), (Receiver.Delivered.Count, Receiver.Counters.ContentRepeats));
    }

    [Fact]
    public void Ids_beyond_the_limit_should_be_forgotten_and_counted()
    {
        Join(3, new PeerSettings { Broadcast = new BroadcastSettings { Repair = new RepairSettings { MaxMessages = 2 } } });

        foreach (var content in (byte[])[1, 2, 3, 4, 5, 1])
        {
            Broadcast(_network.Nodes[0], [content]);
            _network.RunFor(Moment);
        }

        Assert.Equal((6, 2), (Receiver.Delivered.Count, Receiver.Counters.ContentIdsForgotten));
    }

    private static MessageVerdict Judge(EnvelopeBody message) =>
        message.Payload.IsEmpty ? MessageVerdict.Reject("empty") : MessageVerdict.AcceptOnce(message.Payload.Span);

    private void Join(int peers, PeerSettings? settings = null)
    {
        _network = new VirtualNetwork(settings);
        _network.JoinAll(peers, every: TimeSpan.FromMilliseconds(100));
        _network.RunFor(TimeSpan.FromSeconds(5));
        _network.Nodes.ForEach(node => node.Validate(Judge));
    }

    private void Broadcast(VirtualNode origin, byte[] payload, string type = Coin) =>
        origin.Do(peer => peer.Broadcast(type, payload, _network.Now));
}
