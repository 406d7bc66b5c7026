using Akka.Actor;
using HyperToken.Configuration;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;
using HyperToken.Transport;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Tests.Pipes;

/// <summary>One link over a byte stream, from its first frame to its end.</summary>
public sealed class StreamLinkTests : PipeTestKit
{
    [Fact]
    public async Task Both_sides_should_first_say_who_they_are()
    {
        var peer = await StartPeerAsync(0);
        var far = Connect(peer);
        Assert.Equal(peer.Id, Assert.IsType<HelloFrame>(Decode(await far.ReadAsync())).Contact.Id);
        Assert.Empty((await peer.InspectAsync()).Links);

        await far.HelloAsync();
        await AwaitAssertAsync(async () => Assert.Equal(FarEnd.Self.Id, Assert.Single((await peer.InspectAsync()).Links).Id), WaitTimeout);
    }

    [Fact]
    public async Task A_second_hello_should_update_the_contact_for_later_frames()
    {
        var peer = await StartPeerAsync(0);
        var far = Connect(peer);
        await far.WriteAsync(FarEnd.HelloOf(new Contact(FarEnd.Self.Id, mode: ContactMode.Leaf, sequence: 1)));
        await far.WriteAsync(new PingFrame(7));
        Assert.Equal(7u, (await far.ReadAsync<PongFrame>()).Request);
        Assert.Equal(0, (await peer.InspectAsync()).Table.Count);

        await far.WriteAsync(new HelloFrame(new Contact(FarEnd.Self.Id, mode: ContactMode.Server, sequence: 2)));
        await far.WriteAsync(new PingFrame(8));
        Assert.Equal(8u, (await far.ReadAsync<PongFrame>()).Request);
        await AwaitAssertAsync(async () => Assert.Equal(2u, (await peer.InspectAsync()).Table.Find(FarEnd.Self.Id)?.Sequence), WaitTimeout);
    }

    [Fact]
    public async Task A_second_hello_of_somebody_else_should_cost_the_link()
    {
        var peer = await StartPeerAsync(0);
        var far = await IntroduceAsync(peer);
        await far.WriteAsync(new HelloFrame(new Contact(PeerId.Derive(9, 10))));

        Assert.Equal(LinkCloseReason.Faulty, (await far.ReadToEndAsync()).Reason);
        Assert.Equal(1, (await peer.InspectAsync()).FrameErrors[FrameError.Malformed]);
    }

    [Fact]
    public async Task A_ping_should_be_answered_over_the_link_it_came_on()
    {
        var far = await IntroduceAsync(await StartPeerAsync(0));
        await far.WriteAsync(new PingFrame(7));
        Assert.Equal(7u, (await far.ReadAsync<PongFrame>()).Request);
    }

    [Theory]
    [InlineData(new byte[] { 0, 0, 0, 2, 9, 2 }, FrameError.UnknownVersion)]
    [InlineData(new byte[] { 0, 0, 0, 1, 1 }, FrameError.Truncated)]
    [InlineData(new byte[] { 0, 0, 0, 2, 1, 9 }, FrameError.Malformed)]
    [InlineData(new byte[] { 127, 0, 0, 0, 1, 1 }, FrameError.Oversized)]
    public async Task A_connection_that_does_not_begin_with_hello_should_get_no_link(byte[] bytes, FrameError error)
    {
        var peer = await StartPeerAsync(0);
        var far = Connect(peer);
        await far.WriteBytesAsync(bytes);

        Assert.Equal(LinkCloseReason.Faulty, (await far.ReadToEndAsync()).Reason);
        Assert.Equal(1, (await peer.InspectAsync()).FrameErrors[error]);
        await HasNoLinkAsync(peer);
    }

    [Fact]
    public async Task A_peer_without_a_required_ability_should_be_refused_with_the_remedy()
    {
        var peer = await StartPeerAsync(0);
        var far = Connect(peer);

        await EventFilter.Warning(contains: "Update it to that version first").ExpectOneAsync(async () =>
        {
            await far.WriteAsync(new HelloFrame(FarEnd.Self) { Abilities = LinkAbilities.Required & ~(LinkAbilities)4096 });
            Assert.Equal(LinkCloseReason.Faulty, (await far.ReadToEndAsync()).Reason);
        });

        await HasNoLinkAsync(peer);
    }

    [Fact]
    public async Task A_connection_that_claims_the_id_of_the_local_peer_should_get_no_link()
    {
        var peer = await StartPeerAsync(0);
        var far = Connect(peer);
        await far.WriteAsync(new HelloFrame(peer.Contact));
        Assert.Equal(LinkCloseReason.Faulty, (await far.ReadToEndAsync()).Reason);
        await HasNoLinkAsync(peer);
    }

    [Theory]
    [InlineData(new byte[] { 0, 0, 0, 2, 1, 99 }, FrameError.UnknownKind)]
    [InlineData(new byte[] { 0, 0, 0, 3, 1, 2, 0 }, FrameError.Truncated)]
    [InlineData(new byte[] { 0, 0, 0, 4, 1, 4, 255, 255 }, FrameError.Malformed)]
    [InlineData(new byte[] { 0, 0, 0, 0, 200 }, FrameError.Malformed)]
    [InlineData(new byte[] { 0, 16, 17, 17, 1, 6 }, FrameError.Oversized)]
    public async Task Nonsense_should_cost_the_sender_its_link_and_nothing_else(byte[] bytes, FrameError error)
    {
        var peer = await StartPeerAsync(0);
        var far = await IntroduceAsync(peer);
        await far.WriteBytesAsync(bytes);

        Assert.Equal(LinkCloseReason.Faulty, (await far.ReadToEndAsync()).Reason);
        Assert.Equal(1, (await peer.InspectAsync()).FrameErrors[error]);
        await HasNoLinkAsync(peer);
    }

    [Fact]
    public async Task A_link_that_is_cut_within_a_frame_should_be_lost()
    {
        var peer = await StartPeerAsync(0);
        var probe = CreateTestProbe();
        var far = await IntroduceAsync(peer);
        await peer.SubscribeAsync(probe.Ref);
        await far.WriteBytesAsync(0, 0, 0, 50, 1, 6, 2);
        far.Cut();

        await probe.FishForMessageAsync(
            notification => notification is MembershipChanged { Change: MembershipChange.LinkClosed }, WaitTimeout);
        Assert.Equal(LinkCloseReason.Gone, (await far.ReadToEndAsync()).Reason);
        Assert.Empty((await peer.InspectAsync()).FrameErrors);
    }

    [Fact]
    public async Task Frames_before_a_close_reason_should_be_processed_and_the_link_closed_gracefully()
    {
        var peer = await StartPeerAsync(0);
        var far = await IntroduceAsync(peer);
        var before = (await peer.InspectAsync()).Counters.FramesReceived;
        for (ulong i = 0; i < 10; i++)
            await far.WriteAsync(new PongFrame(i));

        await far.WriteCloseReasonAsync(LinkCloseReason.Normal);
        Assert.NotEqual(LinkCloseReason.Gone, (await far.ReadToEndAsync()).Reason);
        await HasNoLinkAsync(peer);
        Assert.Equal(before + 10, (await peer.InspectAsync()).Counters.FramesReceived);
    }

    [Fact]
    public async Task A_connection_without_a_hello_should_be_closed_at_the_handshake_timeout()
    {
        var peer = await StartPeerAsync(0, settings: PipeSettings("hypertoken.link.handshake-timeout = 20 ms"));
        var far = Connect(peer);
        Assert.Equal(LinkCloseReason.Gone, (await far.ReadToEndAsync()).Reason);
        await HasNoLinkAsync(peer);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_dialled_peer_that_answers_wrongly_or_not_at_all_should_count_as_not_there(bool answersAsAnother)
    {
        Extension.InProcessNetwork.Listen(FarEnd.Self, TestActor);
        var peer = await StartPeerAsync(0, settings: PipeSettings("hypertoken.maintenance.rejoin-interval = 10 ms"));
        var joining = peer.JoinAsync(FarEnd.Self);
        for (var attempt = 0; attempt < 3; attempt++)
        {
            var far = new FarEnd((PipeByteStream)(await ExpectMsgAsync<TransportActor.InboundStream>(WaitTimeout)).Stream);
            Assert.IsType<HelloFrame>(Decode(await far.ReadAsync()));
            if (answersAsAnother)
                await far.WriteAsync(new HelloFrame(new Contact(PeerId.Derive(9, 1))));
            else
                far.Crash();
        }

        Assert.Equal(0, (await joining.WaitAsync(WaitTimeout)).Contacts);
        var report = await peer.InspectAsync();
        Assert.Empty(report.Links);
        Assert.Equal(answersAsAnother ? 3 : 0, report.FrameErrors.GetValueOrDefault(FrameError.Malformed));
    }

    /// <summary>Back-pressure: when a peer stops processing frames, its links stop reading and the sender's queue fills.</summary>
    [Fact]
    public async Task A_mailbox_that_does_not_drain_should_stop_the_sender()
    {
        var settings = PipeSettings("hypertoken.link { in-flight-frames = 10, queue-frames = 20 }");
        var near = Extension.InProcessNetwork.Listen(new Contact(PeerId.Derive(9, 1)), CreateTestProbe().Ref);
        var stuck = CreateTestProbe();
        var far = Extension.InProcessNetwork.Listen(new Contact(PeerId.Derive(9, 2)), stuck.Ref);
        Assert.True(Extension.InProcessNetwork.TryConnect(near, far.Contact.Id, settings.Link, out var stream));
        var other = (PipeByteStream)(await stuck.ExpectMsgAsync<TransportActor.InboundStream>(WaitTimeout)).Stream;
        var sender = StartLink(stream, near, settings, far.Contact);
        var receiver = StartLink(other, far, settings, null);

        await stuck.ExpectMsgAsync<LinkUp>(WaitTimeout);
        var sent = 0;
        await AwaitAssertAsync(
            () =>
            {
                for (var i = 0; i < 100; i++, sent++)
                    Assert.True(sender.TrySend(LinkQueueTests.Payload((byte)sent, 400), Instant.Zero));

                Assert.True(sender.Report().Traffic.Dropped >= 100);
                Assert.Equal(11, receiver.InFlight);
            },
            WaitTimeout);

        // The mailbox holds 10 frames, the reader 1, the pipe 4 KiB and the batch that filled it, and the queue 20.
        var report = sender.Report();
        Assert.InRange(report.QueuedFrames, 0, 20);
        Assert.InRange(sent - report.Traffic.Dropped, 11, 20 + 11 + 11 + 11 + 1);

        // As it drains, the rest comes.
        for (var left = sent - report.Traffic.Dropped; left > 0;)
        {
            var arrived = await stuck.ExpectMsgAsync<FramesArrived>(WaitTimeout);
            Array.ForEach(arrived.Frames, frame => receiver.OnConsumed(frame, Instant.Zero));
            left -= arrived.Frames.Length;
        }

        await AwaitAssertAsync(() => Assert.Equal(0, sender.Report().QueuedFrames), WaitTimeout);
    }

    private StreamLink StartLink(PipeByteStream stream, InProcessEndpoint self, HyperTokenSettings settings, Contact? dialled)
    {
        var link = new StreamLink(stream, self, settings.Link, 1 << 20, dialled);
        Sys.ActorOf(Props.Create<LinkActor>(link, settings.Link, TestActor));
        return link;
    }

    private static Frame Decode(FrameReadResult read)
    {
        Assert.Equal(FrameError.None, FrameCodec.TryDecode(read.Frame, FrameCodec.DefaultMaxFrameBytes, out var frame));
        return frame!;
    }
}
