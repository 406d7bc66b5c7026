using Akka.Actor;
using HyperToken.Actors;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;
using HyperToken.Runtime;
using HyperToken.Tests.Publishing;
using HyperToken.Transport;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Tests.Pipes;

/// <summary>The link that a peer uses when links to one neighbour open and close in any order.</summary>
public sealed class LinkChoiceTests : PipeTestKit
{
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task When_both_dial_the_link_of_the_smaller_id_should_stay_and_the_other_lose_nothing(bool isPeerSmaller, bool isOwnFirst)
    {
        var peer = await StartPeerAsync(0);
        var other = new Contact(
            Enumerable.Range(0, 10_000).Select(i => PeerId.Derive(9, (ulong)i)).First(id => peer.Id.CompareTo(id) < 0 == isPeerSmaller));
        var (own, inbound) = (await LetDialAsync(peer, other), Connect(peer));
        var (first, second) = isOwnFirst ? (own, inbound) : (inbound, own);
        var (kept, surplus) = isPeerSmaller ? (own, inbound) : (inbound, own);

        await first.WriteAsync(FarEnd.HelloOf(other));
        await AwaitAssertAsync(async () => Assert.NotNull(await LinkToAsync(peer, other.Id)), WaitTimeout);
        await second.WriteAsync(FarEnd.HelloOf(other));

        Assert.Equal(LinkCloseReason.DuplicateLink, (await surplus.ReadToEndAsync()).Reason);
        await surplus.WriteAsync(new PingFrame(7));
        Assert.Equal(7u, (await kept.ReadAsync<PongFrame>()).Request);
        Assert.Single((await peer.InspectAsync()).Links);
    }

    [Fact]
    public async Task Frames_for_a_link_that_still_opens_should_go_over_that_link()
    {
        var peer = await StartPeerAsync(0);
        var far = await LetDialAsync(peer, FarEnd.Self);

        peer.Actor.Tell(new PeerActor.SendFrame(FarEnd.Self, new PongFrame(7)));

        Assert.Equal(7u, (await far.ReadAsync<PongFrame>()).Request);
    }

    [Fact]
    public async Task Frames_of_a_dial_that_is_never_answered_should_go_over_the_link_in_use()
    {
        var peer = await StartPeerAsync(0);
        var unanswered = await LetDialAsync(peer, FarEnd.Self);
        var far = await IntroduceAsync(peer);

        unanswered.Crash();

        await far.ReadAsync<ConfirmFrame>();
    }

    [Fact]
    public async Task A_neighbour_that_dials_again_should_replace_its_link_unnoticed()
    {
        var peer = await StartPeerAsync(0);
        var first = await IntroduceAsync(peer);
        await peer.SubscribeAsync(TestActor);

        var second = await IntroduceAsync(peer);
        Assert.Equal(LinkCloseReason.DuplicateLink, (await first.ReadToEndAsync()).Reason);
        await second.WriteAsync(new PingFrame(7));
        await second.ReadAsync<PongFrame>();

        // An event about a link would arrive ahead of this answer.
        peer.Actor.Tell(PeerRequests.AwaitStart.Instance, TestActor);
        Assert.IsType<PeerRequests.Done>(
            await FishForMessageAsync(message => message is not MembershipChanged { Change: MembershipChange.ContactAdded }, WaitTimeout));
    }

    [Fact]
    public async Task A_link_whose_end_overtakes_its_beginning_should_not_stay()
    {
        var peer = await StartPeerAsync(0);
        var link = new FakeLink(1);
        link.Close(LinkCloseReason.Gone);

        peer.Actor.Tell(new LinkDown(link, LinkCloseReason.Gone));
        peer.Actor.Tell(new LinkUp(link));

        await HasNoLinkAsync(peer);
    }

    [Fact]
    public async Task A_crash_of_the_transport_should_close_its_links_and_keep_their_contacts()
    {
        var peer = await StartPeerAsync(0);
        await IntroduceAsync(peer);

        Sys.ActorSelection(peer.Actor.Path / "transport").Tell(Kill.Instance);

        await HasNoLinkAsync(peer);
        Assert.NotNull((await peer.InspectAsync()).Table.Find(FarEnd.Self.Id));
    }

    /// <summary>Makes the peer dial, for a frame that it never sends by itself in these tests.</summary>
    private async Task<FarEnd> LetDialAsync(HyperTokenPeer peer, Contact other)
    {
        Extension.InProcessNetwork.Listen(other, TestActor);
        peer.Actor.Tell(new PeerActor.SendFrame(other, new ConfirmFrame(true)));
        return new FarEnd((PipeByteStream)(await ExpectMsgAsync<TransportActor.InboundStream>(WaitTimeout)).Stream);
    }
}
