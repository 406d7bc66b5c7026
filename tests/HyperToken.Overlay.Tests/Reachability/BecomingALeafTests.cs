using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Reachability;

/// <summary>A peer of the default strategy, which its witness could not dial.</summary>
public sealed class BecomingALeafTests
{
    private const string Address = "ws://192.168.1.2:4100/overlay";

    private static readonly Contact Witness = Ids.Peer(1);

    private readonly RecordingOutput _output = new();
    private readonly LocalPeer _peer;
    private Instant _now;

    public BecomingALeafTests()
    {
        _peer = new LocalPeer(new Contact(Ids.Of(0), Address), new PeerSettings(), incarnation: 1, new RandomSource(1), _now, _output);
        _peer.Join([Witness], _now);
        _peer.Handle(new ReachabilityMeasured(OwnReachability.Leaf, [Witness]), _now);
    }

    private (ContactMode Mode, string Address) Self => (_peer.Peer.Self.Mode, _peer.Peer.Self.Address);

    [Fact]
    public void It_should_stay_a_server_until_another_peer_has_accepted_it()
    {
        Assert.Equal(Witness, Assert.Single(_output.TakeSent<RegisterFrame>()).To);
        Answer(RegisterOutcome.Full);
        RunFor(seconds: 9);
        Assert.Equal((ContactMode.Server, Address), Self);

        Answer(RegisterOutcome.Primary);

        Assert.Equal((ContactMode.Leaf, Contact.NoAddress), Self);
    }

    [Fact]
    public void It_should_accept_leaves_again_if_nobody_accepts_it()
    {
        Answer(RegisterOutcome.Full);
        RunFor(seconds: 20);

        _peer.Receive(Ids.Peer(2), new RegisterFrame(IsPrimary: true, Score: 0, IsEligible: false), _now);

        Assert.Equal(RegisterOutcome.Primary, Assert.Single(_output.TakeSent<RegisteredFrame>()).Frame.Outcome);
    }

    [Fact]
    public void Its_join_should_end_even_if_its_lookups_have_not()
    {
        Answer(RegisterOutcome.Primary);

        Assert.Equal(1, Assert.Single(_output.Take<JoinCompleted>()).Contacts);
    }

    [Theory]
    [InlineData(RoutingStrategy.Naive)]
    [InlineData(RoutingStrategy.Hybrid)]
    public void It_should_accept_another_strategy_and_stay_a_leaf(RoutingStrategy strategy)
    {
        Answer(RegisterOutcome.Primary);

        _peer.SwitchStrategy(strategy, _now);

        Assert.Equal(strategy, _peer.Peer.Features.Strategy.Current);
        Assert.Equal((ContactMode.Leaf, Contact.NoAddress), Self);
    }

    [Fact]
    public void It_should_be_a_server_again_once_it_can_be_dialled()
    {
        Answer(RegisterOutcome.Primary);

        _peer.Handle(new ReachabilityMeasured(OwnReachability.Dialable, []), _now);

        Assert.Equal((ContactMode.Server, Address), Self);
    }

    [Fact]
    public void It_should_be_a_server_again_when_it_has_lost_all_supernodes()
    {
        Answer(RegisterOutcome.Primary);

        RunFor(seconds: 60);

        Assert.Equal((ContactMode.Server, Address), Self);
    }

    [Fact]
    public void It_should_name_its_supernodes_to_a_peer_that_joins_through_it()
    {
        Answer(RegisterOutcome.Primary);

        _peer.Receive(Ids.Peer(2), new FindNodeFrame(5, Ids.Of(2), Count: 20), _now);

        Assert.Equal([Witness], Assert.Single(_output.TakeSent<FindNodeReplyFrame>()).Frame.Contacts);
    }

    [Fact]
    public void A_restart_after_a_crash_should_begin_with_the_address()
    {
        Answer(RegisterOutcome.Primary);

        var restarted = new PeerComponent(_peer.Peer.Self, new PeerSettings(), incarnation: 2, new RandomSource(1));

        Assert.Equal((ContactMode.Server, Address), (restarted.Self.Mode, restarted.Self.Address));
        Assert.True(restarted.Self.Sequence > _peer.Peer.Self.Sequence);
    }

    private void Answer(RegisterOutcome outcome) => _peer.Receive(Witness, new RegisteredFrame(outcome, 1, 0, 2, [], null), _now);

    private void RunFor(int seconds)
    {
        var end = _now + TimeSpan.FromSeconds(seconds);
        while (_peer.NextDeadline <= end)
            _peer.Advance(_now = Instant.Max(_now, _peer.NextDeadline));
    }
}
