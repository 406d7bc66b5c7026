using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Requests;

namespace HyperToken.Overlay.Tests.Peer;

/// <summary>Two leaves talk through their supernodes, which get nothing that they can read, whatever they do.</summary>
public sealed class DirectPrivacyTests
{
    private const string Note = "private note";

    private readonly Dictionary<MessageId, SendOutcome> _outcomes = [];
    private readonly List<(Contact To, EnvelopeBody Message)> _frames = [];
    private VirtualNetwork _network = null!;

    private VirtualNode Ann { get; set; } = null!;

    private VirtualNode Ben { get; set; } = null!;

    private IEnumerable<EnvelopeBody> Readable => _frames.Select(frame => frame.Message).Where(message => message.Type == Note);

    [Theory]
    [InlineData(10)]
    [InlineData(600_000)]
    public void Messages_should_arrive_sealed_after_one_exchange_of_keys(int length)
    {
        Start();

        var ids = Enumerable.Range(0, 20).Select(_ => Send(Ben.Id, length)).ToArray();

        Assert.All(ids, id => Assert.Equal(SendOutcome.Delivered, OutcomeOf(id)));
        Assert.Equal(20, Ben.Delivered.Count(message => message.Type == Note && message.Payload.Length == length));
        Assert.Empty(Readable);
        Assert.Single(_frames.Where(frame => frame.Message.Type == PairKeys.KeyWantedType).DistinctBy(frame => frame.Message.Id));
    }

    [Theory]
    [InlineData(PairKeys.KeyType, 10, SendOutcome.NoKey)]
    [InlineData(PairKeys.KeyType, 600_000, SendOutcome.NoKey)]
    [InlineData(PairKeys.KeyWantedType, 10, SendOutcome.NoRoute)]
    public void A_message_should_not_leave_while_the_peers_on_the_way_drop_the_keys(string dropped, int length, SendOutcome expected)
    {
        Start();
        _network.Nodes.ForEach(node => node.Drops = frame => frame is RouteFrame route && Open(route).Type == dropped);

        Assert.Equal(expected, OutcomeOf(Send(Ben.Id, length)));
        Assert.DoesNotContain(_frames, frame => !DirectPrivacy.IsKeyMessage(frame.Message));

        _network.Nodes.ForEach(node => node.Drops = null);
        Assert.Equal(SendOutcome.Delivered, OutcomeOf(Send(Ben.Id, length)));
    }

    [Fact]
    public void A_target_that_has_restarted_should_still_open_messages()
    {
        Start();
        OutcomeOf(Send(Ben.Id));

        Ben.Restart(keepsMemory: false);
        Ben.Do(peer => peer.Join([_network.Nodes[0].Contact], _network.Now));
        _network.RunFor(TimeSpan.FromMinutes(1));

        Assert.Equal(SendOutcome.Delivered, OutcomeOf(Send(Ben.Id)));
        Assert.Equal(2, Ben.Delivered.Count);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void Only_an_encrypted_link_to_the_target_should_carry_a_message_as_it_is(bool hasPlainLinks, int readable)
    {
        Start(hasPlainLinks);

        Assert.Equal(SendOutcome.Delivered, OutcomeOf(Send(Ann.Peer.Peer.Neighbours.Role!.Supernodes[0].Id)));

        Assert.Equal(readable, Readable.Count());
    }

    [Fact]
    public void A_burst_beyond_the_routes_in_flight_should_wait_for_its_key()
    {
        Start();

        var ids = Enumerable.Range(0, _network.Settings.MaxRoutes + 500).Select(_ => Send(Ben.Id)).ToArray();

        Assert.All(ids, id => Assert.Equal(SendOutcome.Delivered, OutcomeOf(id)));
        Assert.Equal(0, Ann.Peer.Peer.Features.DirectRouter.Count);
    }

    [Fact]
    public void A_peer_on_the_way_should_not_make_a_request_of_a_message_that_is_not_sealed()
    {
        Start();
        var supernode = Ben.Peer.Peer.Neighbours.Role!.Supernodes[0];
        var message = new EnvelopeBody(Ann.Id, 1, EnvelopeBody.FirstDirectSequence, 0, Note, default, Ben.Id)
        {
            Request = new RequestHeader(RequestPart.Request, TimeoutMillis: 1_000),
        };

        Ben.Do(peer => peer.Receive(supernode, new RouteFrame(message.Id, Ben.Id, 5, Envelope.Seal(message)), _network.Now));

        Assert.False(Ben.Has<RequestReceived>());
        Assert.Equal(1, Ben.Counters.Refused);
    }

    [Fact]
    public void Only_the_peer_that_was_asked_should_answer()
    {
        Start();
        var id = default(MessageId);
        var requests = Ann.Peer.Peer.Features.Requests;
        Ann.Do(peer => peer.Run(turn => id = requests.Ask(Ben.Id, Note, default, TimeSpan.FromSeconds(9), turn), _network.Now));
        var supernode = Ann.Peer.Peer.Neighbours.Role!.Supernodes[0];
        var lie = new EnvelopeBody(supernode.Id, 1, ulong.MaxValue, 0, "", default, Ann.Id) { Request = new(RequestPart.Answer, id) };

        Ann.Do(peer => peer.Receive(supernode, new RouteFrame(lie.Id, Ann.Id, 5, Envelope.Seal(lie)), _network.Now));
        _network.RunUntil(Ann.Has<RequestCompleted>);

        Assert.Equal(RequestFailure.TimedOut, Ann.Last<RequestCompleted>().Failure);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(100_000)]
    public void A_message_that_its_target_has_forgotten_should_not_be_delivered_again(int length)
    {
        const int Remembered = 16;
        Start(seenCapacity: Remembered);
        var recorded = new List<RouteFrame>();
        _network.Sent = (to, frame) => recorded.AddRange(to.Id == Ben.Id && frame is RouteFrame route ? [route] : []);
        OutcomeOf(Send(Ben.Id, length));
        _network.Sent = null;
        var supernode = Ben.Peer.Peer.Neighbours.Role!.Supernodes[0];
        for (var number = 0; number < 3 * Remembered; number++)
            _network.Nodes.Single(node => node.Id == supernode.Id).Do(peer => peer.Send(Ben.Id, "flood", default, _network.Now));

        _network.RunUntil(() => Ben.Delivered.Count == 1 + (3 * Remembered));
        recorded.ForEach(frame => Ben.Do(peer => peer.Receive(supernode, frame, _network.Now)));

        Assert.Single(Ben.Delivered, message => message.Type == Note);
        Assert.Equal(SendOutcome.Delivered, OutcomeOf(Send(Ben.Id, length)));
    }

    private static EnvelopeBody Open(RouteFrame frame) => frame.Envelope.OpenAll()[0];

    private void Start(bool hasPlainLinks = false, int seenCapacity = 65_536)
    {
        _network = new VirtualNetwork(new PeerSettings
        {
            Strategy = RoutingStrategy.Supernode,
            ModelOfKeys = id => new ModelledKeys(id),
            HasPlainLinks = hasPlainLinks,
            Broadcast = new BroadcastSettings { SeenCapacity = seenCapacity },
        });
        _network.JoinAll(peers: 20, every: TimeSpan.FromMilliseconds(200));
        _network.RunFor(TimeSpan.FromMinutes(1));
        var leaves = _network.Nodes.FindAll(node => node.Peer.Peer.Neighbours.IsLeaf);
        Ann = leaves[^1];
        Ben = leaves[^2];

        _network.Sent = (to, frame) => _frames.AddRange(frame is RouteFrame route ? [(to, Open(route))] : []);
        Ann.Signalled = signal =>
        {
            if (signal is SendCompleted completed)
                _outcomes.Add(completed.Id, completed.Outcome);
        };
    }

    private MessageId Send(PeerId target, int length = 10)
    {
        var id = default(MessageId);
        Ann.Do(peer => id = peer.Send(target, Note, new byte[length], _network.Now));
        return id;
    }

    private SendOutcome OutcomeOf(MessageId id)
    {
        _network.RunUntil(() => _outcomes.ContainsKey(id));
        return _outcomes[id];
    }
}
