using HyperToken.Configuration;
using HyperToken.Overlay.Peer;
using HyperToken.Transport;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Tests.Pipes;

/// <summary>Links that nothing uses.</summary>
public sealed class IdleLinkTests : PipeTestKit
{
    /// <summary>Nothing is sent that a test has not asked for.</summary>
    private const string Quiet = "hypertoken { kademlia.probe-interval = 1 d, maintenance.interval = 1 d }\n";

    private static readonly HyperTokenSettings Hasty = PipeSettings(Quiet + "hypertoken.link.idle-timeout = 300 ms");

    [Fact]
    public async Task A_link_that_nothing_uses_should_be_closed_and_opened_again_when_it_is_needed()
    {
        var (first, second) = (await StartPeerAsync(0, settings: Hasty), await StartPeerAsync(1, settings: Hasty));
        Assert.Equal(1, (await second.JoinAsync(first.Contact)).Contacts);
        await HasNoLinkAsync(first);
        await HasNoLinkAsync(second);

        // Closing an idle link is not a failure: both peers keep each other as contacts.
        await AwaitAssertAsync(async () => Assert.Equal(1, (await first.InspectAsync()).Table.Count), WaitTimeout);
        Assert.Equal(1, (await second.InspectAsync()).Table.Count);
        Assert.Equal(SendOutcome.Delivered, await first.SendAsync(second.Id, "note", new byte[1]));
        await HasNoLinkAsync(first);
    }

    [Fact]
    public async Task The_other_side_should_be_told_why()
    {
        var peer = await StartPeerAsync(0, settings: Hasty);
        var far = await IntroduceAsync(peer);
        Assert.Equal(LinkCloseReason.Normal, (await far.ReadToEndAsync()).Reason);
    }

    [Fact]
    public async Task A_link_in_its_handshake_should_not_be_closed_as_idle()
    {
        var peer = await StartPeerAsync(
            0, settings: PipeSettings(Quiet + "hypertoken.link { idle-timeout = 100 ms, handshake-timeout = 2 s }"));
        Extension.InProcessNetwork.Listen(FarEnd.Self, TestActor);
        var joining = peer.JoinAsync(FarEnd.Self);
        var dialled = await ExpectMsgAsync<TransportActor.InboundStream>(WaitTimeout);
        var far = new FarEnd(Assert.IsType<PipeByteStream>(dialled.Stream));
        var end = await far.ReadToEndAsync();

        // The handshake time-out has closed the link. Unlike the idle time-out, it sends no close reason.
        Assert.Equal(LinkCloseReason.Gone, end.Reason);
        Assert.Equal(0, (await joining).Contacts);
    }
}
