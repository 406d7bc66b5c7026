using Akka.Actor;
using Akka.Streams;
using Akka.Streams.TestKit;
using HyperToken.Common;
using HyperToken.FanOut;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;
using HyperToken.Transport;

namespace HyperToken.Tests.Publishing;

public sealed class FanOutSinkTests : LiveTestKit
{
    private readonly FakeLink[] _links = [new(0), new(1), new(2)];
    private readonly TestPublisher.Probe<OutgoingPacks> _packs;

    public FanOutSinkTests() => _packs = this.SourceProbe<OutgoingPacks>()
        .To(new FanOutSink(new PeerClock(), addLink => TestActor.Tell(addLink), (to, _) => TestActor.Tell(to)))
        .WithAttributes(Attributes.CreateInputBuffer(1, 1))
        .Run(Sys.Materializer());

    [Fact]
    public async Task Demand_should_end_while_most_links_are_full()
    {
        _links[0].IsFull = _links[1].IsFull = true;
        await _packs.SendNextAsync(NewPack());
        await ExpectMsgAsync<Action<ILink>>();

        // This one stays in the buffer between the probe and the sink.
        await _packs.SendNextAsync(NewPack());
        await _packs.ExpectNoMsgAsync(TimeSpan.FromMilliseconds(100));
        Assert.Equal(0, _packs.Pending);
        Assert.All(_links, link => Assert.Single(link.Packs));

        _links[1].IsFull = false;
        Assert.Equal(1, await _packs.ExpectRequestAsync());
    }

    [Fact]
    public async Task Demand_should_return_when_the_pack_has_found_another_link()
    {
        _links[0].IsFull = _links[1].IsFull = true;
        await _packs.SendNextAsync(NewPack());
        await _packs.SendNextAsync(NewPack());
        (await ExpectMsgAsync<Action<ILink>>())(new FakeLink(3));

        await AwaitAssertAsync(() => Assert.Equal(2, _links[2].Packs.Count), WaitTimeout);
    }

    [Fact]
    public async Task One_full_link_should_hold_nobody_up()
    {
        _links[0].IsFull = true;
        for (var i = 0; i < 100; i++)
            await _packs.SendNextAsync(NewPack());

        await AwaitAssertAsync(() => Assert.Equal(100, _links[2].Packs.Count), WaitTimeout);
    }

    [Fact]
    public async Task A_frame_whose_link_has_closed_should_go_back_to_the_peer()
    {
        _links[1].Close(LinkCloseReason.Gone);
        await _packs.SendNextAsync(NewPack());

        await ExpectMsgAsync(_links[1].Remote);
    }

    private OutgoingPacks NewPack()
    {
        var envelope = Overlay.Broadcast.Envelope.Seal(new EnvelopeBody(default, 1, 1, 0, "line", default));
        var pack = new OutgoingPacks();
        foreach (var link in _links)
            pack.Add(link, new BroadcastFrame(new HopHeader(envelope.Id, BroadcastPlan.Tree, 1, 1), envelope));

        return pack;
    }
}
