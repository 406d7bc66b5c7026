using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Signatures;

/// <summary>Alice and Bob are the members of a closed cluster. Olga needs signatures.</summary>
public sealed class ClosedClusterTests : IDisposable
{
    private const LinkAbilities OfMember = LinkAbilities.All | LinkAbilities.ClosedCluster;
    private static readonly PeerSettings Member = new() { IsInClosedCluster = true, DelaysAcks = true };
    private static readonly PeerSettings Outsider = new() { Signatures = SignaturePolicy.Required };
    private static readonly Instant Now = Instant.Zero + TimeSpan.FromSeconds(1);

    private readonly SignedPeer _alice = new("alice", Member);
    private readonly SignedPeer _bob = new("bob", Member);
    private readonly SignedPeer _olga = new("olga", Outsider);

    public ClosedClusterTests()
    {
        Link(_alice, _bob, LinkTrust.Cluster, OfMember);
        Link(_bob, _alice, LinkTrust.Cluster, OfMember);
    }

    public void Dispose() => Array.ForEach([_alice, _bob, _olga], peer => peer.Dispose());

    [Fact]
    public void Members_should_neither_sign_nor_check()
    {
        var frame = Publish();

        Assert.False(IsSigned(frame));
        Assert.Equal(FrameVerdict.NewPayload, Give(_bob, _alice, frame, LinkTrust.Cluster));
        Assert.Equal(0, _bob.Counters.SignatureChecks);
    }

    [Fact]
    public void A_member_should_refuse_an_unsigned_message_of_another_from_anybody_else()
    {
        var frame = Publish();
        Link(_bob, _olga, LinkTrust.Cluster, LinkAbilities.All);
        Give(_bob, _olga, frame, LinkTrust.Cluster);
        Give(_bob, _alice, frame, LinkTrust.Authenticated);

        Assert.Empty(_bob.Host.Delivered);
    }

    [Fact]
    public void A_member_should_always_sign_once_it_has_met_a_non_member()
    {
        _alice.Peer.Peer.Handle(new HostCommand.TrustLink(_olga.Contact, LinkTrust.Cluster, LinkAbilities.All), Now, _alice.Host);
        _alice.Restart(Now);
        Link(_alice, _bob, LinkTrust.Cluster, OfMember);

        Assert.True(IsSigned(Publish()));
    }

    [Fact]
    public void A_member_should_sign_while_it_knows_a_peer_without_a_link()
    {
        _alice.Peer.Receive(_olga.Contact, new PingFrame(1), Now);

        Assert.True(IsSigned(Publish()));
    }

    [Fact]
    public void All_members_should_sign_once_one_has_a_log()
    {
        using var carol = new SignedPeer("carol", Member);
        _bob.Peer.Peer.Handle(new HostCommand.RequireSignatures(), Now, _bob.Host);
        _bob.Carry<HelloFrame>(_alice, Now);
        Link(carol, _bob, LinkTrust.Cluster, OfMember);
        Link(_bob, carol, LinkTrust.Cluster, OfMember);
        _bob.Carry<HelloFrame>(carol, Now);

        Assert.All([Publish(), Publish(_bob), Publish(carol)], frame => Assert.True(IsSigned(frame)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_member_that_is_linked_to_somebody_else_should_make_the_others_sign(bool isReleasedMember)
    {
        Link(_bob, _olga, isReleasedMember ? LinkTrust.Cluster : LinkTrust.Authenticated, LinkAbilities.All);
        _bob.Carry<HelloFrame>(_alice, Now);

        Assert.True(IsSigned(Publish()));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public void Earlier_messages_should_be_offered_only_by_their_origin_which_signs_them_late(int messages)
    {
        for (var i = 1; i < messages; i++)
            _alice.Peer.Peer.Outbox.Add("line", default, clientId: null, _alice.Peer.Peer.BeginTurn(Now, _alice.Host));

        var frame = Publish();
        Give(_bob, _alice, frame, LinkTrust.Cluster);
        Link(_alice, _olga, LinkTrust.Cluster, LinkAbilities.All);
        Link(_bob, _olga, LinkTrust.Cluster, LinkAbilities.All);
        Assert.Equal([true, false], ((SignedPeer[])[_alice, _bob]).Select(each => each.Memory.Window[0].MaySend(
            acceptsUnsigned: each.Memory.Cluster!.Includes(_olga.Contact.Id))));

        _alice.Peer.Receive(_olga.Contact, new FetchFrame([new StreamRanges(frame.Envelope.Stream, 0, [frame.Envelope.Range])]), Now);
        Give(_olga, _alice, Assert.Single(_alice.TakePayloads()), LinkTrust.Cluster);

        Assert.Equal(messages, _olga.Host.Delivered.Count);
        Assert.Equal(_alice.Memory.Window[0].Length, _alice.Memory.Bytes);
    }

    /// <summary>The tree turns to another peer of Bob's subtree if he is silent, or to check that he has served it.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_origin_should_sign_late_for_a_newcomer_that_its_tree_reaches(bool hasBobAcknowledged)
    {
        using var origin = new SignedPeer("origin", Member with { Broadcast = new() { Tree = new() { PeersPerCheck = 1e-80 } } });
        Link(origin, _bob, LinkTrust.Cluster, OfMember);
        var sent = Publish(origin).Header;
        if (hasBobAcknowledged)
            origin.Peer.Receive(_bob.Contact, new AckFrame(sent.Id, sent.Height, Load: 0, Reached: 1), Now);

        using var newcomer = OutsiderIn(new Subtree(_bob.Contact.Id, PeerId.Bits - sent.Height));
        Link(origin, newcomer, LinkTrust.Cluster, LinkAbilities.All);
        var payloads = WantWhatIsOffered(newcomer, origin);

        Assert.Equal(FrameVerdict.NewPayload, Give(newcomer, origin, Assert.Single(payloads), LinkTrust.Cluster));
    }

    private static SignedPeer OutsiderIn(Subtree subtree)
    {
        while (true)
        {
            var peer = new SignedPeer("newcomer", Outsider);
            if (subtree.Contains(peer.Contact.Id))
                return peer;

            peer.Dispose();
        }
    }

    /// <summary>Lets time pass until the origin sends a payload, or has had ten seconds for it.</summary>
    private static List<BroadcastFrame> WantWhatIsOffered(SignedPeer peer, SignedPeer origin)
    {
        List<BroadcastFrame> payloads = [];
        for (var now = Now; payloads.Count == 0 && now < Now + TimeSpan.FromSeconds(10); now += TimeSpan.FromMilliseconds(50))
        {
            origin.Peer.Advance(now);
            foreach (var offer in origin.Host.TakeSent<OfferFrame>().Where(each => each.To.Id == peer.Contact.Id))
                origin.Peer.Receive(peer.Contact, new WantFrame(offer.Frame.Id), now);

            payloads = origin.TakePayloads();
        }

        return payloads;
    }

    private static void Link(SignedPeer peer, SignedPeer other, LinkTrust trust, LinkAbilities abilities)
    {
        peer.Meet(other.Contact, Now);
        peer.Peer.Peer.Handle(new HostCommand.TrustLink(other.Contact, trust, abilities), Now, peer.Host);
        peer.Peer.Receive(other.Contact, new PingFrame(1), Now);
    }

    private static FrameVerdict Give(SignedPeer to, SignedPeer from, BroadcastFrame frame, LinkTrust trust) =>
        to.Peer.Peer.Receive(from.Contact, frame, Now, to.Host, trust);

    private static bool IsSigned(BroadcastFrame frame) => frame.Envelope.OpenAll()[0].Proof is not null;

    private BroadcastFrame Publish(SignedPeer? origin = null)
    {
        (origin ??= _alice).Peer.BroadcastPacked("line", default, Now);
        return origin.TakePayloads()[0];
    }
}
