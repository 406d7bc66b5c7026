using System.Collections;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Validation;

/// <summary>The application gets no direct message that its validator has not accepted, and the sender learns what has happened.</summary>
public sealed class DirectValidationTests
{
    private const string Junk = "junk", Good = "good";
    private const int Small = 10, Chunked = 600_000;

    private readonly Dictionary<MessageId, SendOutcome> _outcomes = [];
    private readonly List<ValidationWanted> _asked = [];
    private VirtualNetwork _network = null!;

    private VirtualNode Sender => _network.Nodes[^1];

    private VirtualNode Target => _network.Nodes[^2];

    [Theory]
    [InlineData(RoutingStrategy.Kademlia, Small, null)]
    [InlineData(RoutingStrategy.Kademlia, Chunked, null)]
    [InlineData(RoutingStrategy.Kademlia, Small, "page")]
    [InlineData(RoutingStrategy.Kademlia, Chunked, "page")]
    [InlineData(RoutingStrategy.Supernode, Small, null)]
    [InlineData(RoutingStrategy.Supernode, Chunked, null)]
    public void Only_accepted_messages_should_be_delivered(RoutingStrategy strategy, int length, string? clientId)
    {
        Start(strategy, peers: 20);
        Assert.Equal(strategy == RoutingStrategy.Supernode, Sender.Peer.Peer.Neighbours.IsLeaf && Target.Peer.Peer.Neighbours.IsLeaf);
        var judged = new List<EnvelopeBody>();
        Target.Validate(message =>
        {
            judged.Add(message);
            return message.Type == Junk ? MessageVerdict.Reject("It is junk.") : MessageVerdict.Accept;
        });

        var junk = Enumerable.Range(0, 10).Select(_ => Send(Junk, length, clientId)).ToArray();
        var good = Send(Good, length, clientId);
        _network.RunUntil(() => _outcomes.Count == 11);

        Assert.Equal([Good], Target.Delivered.Select(message => message.Type));
        Assert.All(junk, id => Assert.Equal(SendOutcome.Rejected, _outcomes[id]));
        Assert.Equal(SendOutcome.Delivered, _outcomes[good]);
        Assert.Equal(11, judged.Count);
        Assert.All(judged, each => Assert.Equal((Target.Id, length, clientId), (each.Target, each.Payload.Length, each.ClientId)));
        Assert.Equal(10, Target.Counters.ValidationsWith(ValidationOutcome.Rejected));
    }

    [Theory]
    [InlineData("Ignored", Small)]
    [InlineData("Failed", Small)]
    [InlineData("TimedOut", Small)]
    [InlineData("Ignored", Chunked)]
    [InlineData("TimedOut", Chunked)]
    public void A_message_without_a_verdict_should_be_dropped_counted_and_reported(string cause, int length)
    {
        Start();
        Target.Validate(_ => cause switch { "Ignored" => MessageVerdict.Ignore, "Failed" => MessageVerdict.Failure, _ => null });

        Assert.Equal(SendOutcome.Undecided, OutcomeOf(Send(Good, length)));
        Assert.Empty(Target.Delivered);
        Assert.Equal(
            (1, 0), (Target.Counters.ValidationsWith(Enum.Parse<ValidationOutcome>(cause)), Target.Peer.Peer.Features.HeldBackCount));
    }

    [Fact]
    public void A_dropped_message_should_count_as_rejected_and_a_content_id_should_hide_none()
    {
        Start();
        Target.Validate(message => message.Type == Junk ? MessageVerdict.Drop : MessageVerdict.AcceptOnce("same"u8));

        Assert.Equal(
            [SendOutcome.Rejected, SendOutcome.Delivered, SendOutcome.Delivered],
            [OutcomeOf(Send(Junk)), OutcomeOf(Send(Good)), OutcomeOf(Send(Good))]);
        Assert.Equal([Good, Good], Target.Delivered.Select(message => message.Type));
    }

    [Fact]
    public void A_senders_messages_should_keep_their_order_and_delay_no_other_sender()
    {
        StartWithManualVerdicts();
        AwaitRequest(() => Send("first"));
        AwaitRequest(() => Send("second"));
        AwaitRequest(() => _network.Nodes[0].Do(peer => peer.Send(Target.Id, "other", new byte[1], _network.Now)));

        Accept(_asked[1]);
        Accept(_asked[2]);
        Assert.Equal(["other"], Target.Delivered.Select(message => message.Type));
        Accept(_asked[0]);

        Assert.Equal(["other", "first", "second"], Target.Delivered.Select(message => message.Type));
    }

    [Theory]
    [InlineData(Small)]
    [InlineData(Chunked)]
    public void Neither_a_late_verdict_nor_a_late_copy_should_deliver_what_the_sender_may_send_again(int length)
    {
        StartWithManualVerdicts();
        var frames = RecordSent<RouteFrame>();
        Assert.Equal(SendOutcome.Undecided, OutcomeOf(Send(Good, length)));
        var results = RecordSent<RouteResultFrame>();

        Accept(_asked[0]);
        frames.ForEach(frame => Target.Do(peer => peer.Receive(Sender.Contact, frame, _network.Now)));

        Assert.Empty(Target.Delivered);
        Assert.Single(_asked);
        Assert.Equal(RouteOutcome.Undecided, results[^1].Outcome);
    }

    [Theory]
    [InlineData(Small)]
    [InlineData(Chunked)]
    public void A_copy_that_comes_another_way_should_share_the_verdict(int length)
    {
        StartWithManualVerdicts();
        var frames = RecordSent<RouteFrame>();
        AwaitRequest(() => Send(Good, length));
        var results = RecordSent<RouteResultFrame>();
        frames.ForEach(frame => Target.Do(peer => peer.Receive(_network.Nodes[0].Contact, frame, _network.Now)));
        Assert.DoesNotContain(results, result => result.Id == frames[^1].Id);

        Accept(Assert.Single(_asked));

        Assert.Single(Target.Delivered);
        Assert.Equal(2, results.Count(result => result == new RouteResultFrame(frames[^1].Id, RouteOutcome.Delivered)));
    }

    [Fact]
    public void One_sender_should_fill_only_half_of_the_waiting_room()
    {
        StartWithManualVerdicts(maxWaiting: 4);
        AwaitRequest(() => Send(Good));
        AwaitRequest(() => Send(Good));

        Assert.Equal(SendOutcome.Undecided, OutcomeOf(Send(Good)));
        AwaitRequest(() => _network.Nodes[0].Do(peer => peer.Send(Target.Id, Good, new byte[1], _network.Now)));

        Assert.Equal((1, 3), (Target.Counters.ValidationsWith(ValidationOutcome.Overflow), Target.Peer.Peer.Features.HeldBackCount));
    }

    [Fact]
    public void The_overlays_own_messages_should_not_wait_for_the_validator()
    {
        StartWithManualVerdicts();

        Assert.Equal(SendOutcome.Delivered, OutcomeOf(Send(InternalMessageTypes.Status)));
        Assert.Empty(_asked);
    }

    [Theory]
    [InlineData(Small)]
    [InlineData(Chunked)]
    public void A_sender_of_an_earlier_release_should_get_only_outcomes_that_it_knows(int length)
    {
        Start();
        Target.Peer.Peer.Neighbours.ReadLinksFrom(new EarlierRelease(Sender.Contact));
        Target.Validate(_ => MessageVerdict.Reject("It is junk."));
        var results = RecordSent<RouteResultFrame>();

        Assert.Equal(SendOutcome.NoRoute, OutcomeOf(Send(Junk, length)));
        Assert.All(results, result => Assert.True(result.Outcome is RouteOutcome.Delivered or RouteOutcome.NoRoute));
        Assert.Equal((0, 1), (Target.Delivered.Count, Target.Counters.ValidationsWith(ValidationOutcome.Rejected)));
    }

    [Fact]
    public void A_message_to_oneself_should_not_be_delivered()
    {
        Start();
        Sender.Validate(_ => MessageVerdict.Reject("It is junk."));

        Sender.Do(peer => peer.Send(Sender.Id, Junk, new byte[1], _network.Now));

        Assert.Equal(SendOutcome.NoRoute, Assert.Single(_outcomes).Value);
        Assert.Empty(Sender.Delivered);
    }

    private void Start(RoutingStrategy strategy = RoutingStrategy.Kademlia, int peers = 3, int maxWaiting = 64)
    {
        var broadcast = new BroadcastSettings { Validation = new ValidationSettings { MaxWaiting = maxWaiting } };
        _network = new VirtualNetwork(new PeerSettings { Strategy = strategy, Broadcast = broadcast });
        _network.JoinAll(peers, every: TimeSpan.FromSeconds(5));
        _network.RunFor(TimeSpan.FromSeconds(30));

        // Without roles, the virtual network opens no links, and abilities come with a link.
        if (strategy == RoutingStrategy.Kademlia)
            Target.Do(peer => peer.Handle(new LinkOpened(Sender.Contact), _network.Now));

        Sender.Signalled = signal =>
        {
            if (signal is SendCompleted completed)
                _outcomes.Add(completed.Id, completed.Outcome);
        };
    }

    private void StartWithManualVerdicts(int maxWaiting = 64)
    {
        Start(maxWaiting: maxWaiting);
        Target.Validate(_ => null);
        Target.Signalled = signal => _asked.AddRange(signal is ValidationWanted request ? [request] : []);
    }

    private MessageId Send(string type, int length = Small, string? clientId = null)
    {
        var id = default(MessageId);
        Sender.Do(peer => id = peer.Send(Target.Id, type, new byte[length], clientId, _network.Now));
        return id;
    }

    private SendOutcome OutcomeOf(MessageId id)
    {
        _network.RunUntil(() => _outcomes.ContainsKey(id));
        return _outcomes[id];
    }

    private void AwaitRequest(Action send)
    {
        var before = _asked.Count;
        send();
        _network.RunUntil(() => _asked.Count > before);
    }

    private void Accept(ValidationWanted request) =>
        Target.Do(peer => peer.Handle(new Validated(request, [MessageVerdict.Accept]), _network.Now));

    /// <summary>Collects the frames of one kind, until the next call.</summary>
    private List<TFrame> RecordSent<TFrame>()
        where TFrame : Frame
    {
        var frames = new List<TFrame>();
        _network.Sent = (_, frame) => frames.AddRange(frame is TFrame wanted ? [wanted] : []);
        return frames;
    }

    private sealed class EarlierRelease(Contact neighbour) : ILinkedContacts
    {
        public int Count => 1;

        public IEnumerator<Contact> GetEnumerator() => Enumerable.Repeat(neighbour, 1).GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

        public Contact? Find(in PeerId id) => id == neighbour.Id ? neighbour : null;

        public LinkAbilities AbilitiesOf(in PeerId id) => LinkAbilities.All & ~LinkAbilities.Verdicts;
    }
}
