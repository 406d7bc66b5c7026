using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Packs;

public sealed class AckPolicyTests
{
    private const int Receivers = 9;
    private readonly VirtualNetwork _network = new(new PeerSettings { DelaysAcks = true });
    private readonly List<Frame> _sent = [];

    public AckPolicyTests()
    {
        _network.JoinAll(Receivers + 1, every: TimeSpan.FromSeconds(1));
        _network.Sent = (_, frame) => _sent.Add(frame);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    public void One_receiver_should_acknowledge_a_pack_at_once_and_none_a_single_message(int messages, int prompt)
    {
        SayTogether(messages);
        _network.RunFor(TimeSpan.FromMilliseconds(50));

        Assert.Equal(Receivers, _sent.Count(frame => frame is AckFrame));
        Assert.Equal(prompt, _sent.Count(frame => frame is AckFrame { MayWait: false }));
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    public void A_message_should_wait_only_for_an_acknowledgement_that_comes_at_once(int before, int waiting)
    {
        SayTogether(before);
        SayTogether(1);

        Assert.Equal(waiting, _network.Nodes[0].Peer.Peer.Unsent);
    }

    private void SayTogether(int messages) => _network.Nodes[0].Do(peer =>
    {
        for (var i = 1; i < messages; i++)
            peer.Peer.BroadcastPacked("line", default, clientId: null, _network.Now, new RecordingOutput());

        peer.BroadcastPacked("line", default, _network.Now);
    });
}
