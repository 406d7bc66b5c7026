using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Peer;

/// <summary>One peer asks for much and acknowledges nothing. That costs another asker little.</summary>
public sealed class LargeAnswerTests
{
    private readonly VirtualNetwork _network = new(new PeerSettings());
    private readonly List<MessageId> _requests = [];

    public LargeAnswerTests()
    {
        _network.JoinAll(peers: 3, every: TimeSpan.FromMilliseconds(200));
        _network.RunFor(TimeSpan.FromSeconds(10));
        Server.Signalled = signal => _requests.AddRange(signal is RequestReceived received ? [received.Request.Id] : []);
    }

    private VirtualNode Server => _network.Nodes[0];

    private VirtualNode Greedy => _network.Nodes[1];

    private VirtualNode Modest => _network.Nodes[2];

    [Theory]
    [InlineData(20, 8_000_000)]
    [InlineData(300, 100_000)]
    public void Another_asker_should_get_its_answer(int requests, int bytes)
    {
        var answer = new byte[bytes];
        for (var number = 0; number < requests; number++)
            Ask(Greedy, TimeSpan.FromHours(1));

        _network.RunUntil(() => _requests.Count == requests);
        Greedy.Drops = frame => frame is RouteFrame;
        _requests.ForEach(id => Respond(id, answer));
        _requests.Clear();

        Ask(Modest, TimeSpan.FromSeconds(60));
        _network.RunUntil(() => _requests is not [] || Modest.Has<RequestCompleted>());
        _requests.ForEach(id => Respond(id, answer));
        _network.RunUntil(Modest.Has<RequestCompleted>);

        var completed = Modest.Last<RequestCompleted>();
        Assert.Equal((null, bytes), (completed.Failure, completed.Payload.Length));
    }

    private void Ask(VirtualNode asker, TimeSpan timeout) =>
        asker.Do(peer => peer.Run(turn => peer.Peer.Features.Requests.Ask(Server.Id, "file", default, timeout, turn), _network.Now));

    private void Respond(MessageId id, byte[] answer) =>
        Server.Do(peer => peer.Run(turn => peer.Peer.Features.Requests.Respond(id, RequestPart.Answer, answer, turn), _network.Now));
}
