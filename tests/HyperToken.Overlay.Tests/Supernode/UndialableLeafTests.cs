using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Supernode;

/// <summary>A peer without an address. It can reach others, but nobody can dial it.</summary>
public sealed class UndialableLeafTests
{
    private static readonly SupernodeSettings Settings = SupernodePreset.Quick.Settings;
    private readonly RecordingOutput _output = new();
    private readonly SupernodeComponent _role = new(
        new Contact(Ids.Of(0), Contact.NoAddress, ContactMode.Leaf), new PeerSettings { Supernode = Settings }, new RandomSource(1));

    [Fact]
    public void It_should_not_elect_itself_however_long_it_is_alone()
    {
        Join();
        for (var now = Instant.Zero; now < Instant.Zero + (10 * Settings.ElectionDelay); now += Settings.HeartbeatInterval)
            _role.Advance(now, _output);

        Assert.Equal((PeerRole.Leaf, ContactMode.Leaf), (_role.Role, _role.Self.Mode));
        Assert.Empty(_output.Take<MeshWanted>());
    }

    [Fact]
    public void It_should_decline_to_become_a_supernode()
    {
        Join(Ids.Peer(1));
        Accept(Ids.Peer(1));
        _role.Handle(new RoleFrameReceived(Ids.Peer(1), new InviteFrame(IsUrgent: true)), Instant.Zero, _output);
        Assert.Equal(PeerRole.Leaf, _role.Role);
        Assert.Empty(_output.TakeSent<CandidateFrame>());
    }

    /// <summary>The application may send a request as soon as the join is reported, so the peer must know its supernode by then.</summary>
    [Fact]
    public void It_should_publish_its_supernode_before_it_reports_the_join()
    {
        Join(Ids.Peer(1));
        Accept(Ids.Peer(1));

        Assert.Single(_output.Signals.TakeWhile(signal => signal is not JoinCompleted).OfType<RolePublished>().Last().Snapshot.Supernodes);
        Assert.Single(_output.Take<JoinCompleted>());
    }

    [Fact]
    public void Joining_again_should_be_answered_at_once_while_attached_and_else_by_the_new_seed()
    {
        Join(Ids.Peer(1));
        Accept(Ids.Peer(1));
        Assert.Single(_output.Take<JoinCompleted>());
        Join(Ids.Peer(1));
        Assert.Single(_output.Take<JoinCompleted>());

        _role.Handle(new LinkClosed(Ids.Peer(1), Lost: true), Instant.Zero, _output);
        _output.TakeSent<RegisterFrame>();
        Join(Ids.Peer(2));
        Assert.Equal(Ids.Of(2), Assert.Single(_output.TakeSent<RegisterFrame>()).To.Id);
        Assert.Empty(_output.Take<JoinCompleted>());
        Accept(Ids.Peer(2));
        Assert.Single(_output.Take<JoinCompleted>());
    }

    [Fact]
    public void It_should_follow_referrals_past_full_supernodes_whose_limit_is_lower_than_its_own()
    {
        Join(Ids.Peer(1));
        _output.TakeSent<RegisterFrame>();
        SupernodeLoad[] full = [new(Ids.Peer(1), 5, 0), new(Ids.Peer(2), 5, 0)];

        Refuse(Ids.Peer(1), full);
        Assert.Equal(Ids.Of(2), Assert.Single(_output.TakeSent<RegisterFrame>()).To.Id);
        Refuse(Ids.Peer(2), [.. full, new(Ids.Peer(3), 4, 0)]);

        Assert.Equal(Ids.Of(3), Assert.Single(_output.TakeSent<RegisterFrame>()).To.Id);
    }

    private void Refuse(Contact supernode, SupernodeLoad[] others) =>
        _role.Handle(
            new RoleFrameReceived(supernode, new RegisteredFrame(RegisterOutcome.Full, 5, 0, 2, others, null)), Instant.Zero, _output);

    private void Join(params Contact[] seeds) =>
        _role.Handle(new RoleStarted(seeds, RoutingStrategy.Hybrid, IsServer: false), Instant.Zero, _output);

    private void Accept(Contact supernode) =>
        _role.Handle(
            new RoleFrameReceived(supernode, new RegisteredFrame(RegisterOutcome.Primary, 1, 0, 2, [], null)), Instant.Zero, _output);
}
