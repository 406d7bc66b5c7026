using Akka.Actor;
using Akka.TestKit;
using HyperToken.Messaging.Payloads;
using HyperToken.Overlay;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;
using HyperToken.Transport;

namespace HyperToken.Tests.Faults;

/// <summary>Large messages that subscribers read while they arrive. The test hands over each part when it likes.</summary>
public sealed class ArrivingMessageTests : FaultTestKit
{
    private static readonly byte[] Film = [.. Enumerable.Range(0, 40_000).Select(index => (byte)(index * index / 251))];

    public ArrivingMessageTests()
        : base("hypertoken.broadcast.tree { min-timeout = 20 s, max-timeout = 20 s, unknown-timeout = 20 s }")
    {
    }

    [Fact]
    public async Task Content_should_be_read_in_order_while_the_rest_arrives()
    {
        var parts = await PublishAsync("film");
        var (receiver, probe) = await StartReceiverAsync();
        var link = Dial(receiver);
        Send(link, parts[1]);
        var arriving = await probe.FishForMessageAsync<MessageArriving>(_ => true, WaitTimeout);
        Assert.Equal(("film", Film.Length), (arriving.Type, arriving.Length));

        var start = new byte[20_000];
        var reading = arriving.Content.ReadExactlyAsync(start).AsTask();
        Assert.False(reading.IsCompleted);
        Send(link, parts[0]);
        await reading.WaitAsync(WaitTimeout);
        Assert.Equal(Film[..20_000], start);

        var rest = ReadToEndAsync(arriving);
        Assert.False(rest.IsCompleted);
        Send(link, parts[2]);
        Assert.Equal(Film[20_000..], await rest);
        var received = await probe.FishForMessageAsync<MessageReceived>(_ => true, WaitTimeout);
        Assert.Equal(arriving.Id, received.Id);
        Assert.Equal(Film, received.Body.Payload.ToArray());
    }

    [Fact]
    public async Task Every_subscriber_should_read_all_of_it_now_or_later()
    {
        var parts = await PublishAsync("film");
        var (receiver, probe) = await StartReceiverAsync();
        var other = CreateTestProbe();
        await receiver.SubscribeAsync(other.Ref);
        var link = Dial(receiver);
        Send(link, parts[0]);
        var reading = ReadToEndAsync(await probe.FishForMessageAsync<MessageArriving>(_ => true, WaitTimeout));
        Send(link, parts[1]);
        Send(link, parts[2]);
        Assert.Equal(Film, await reading);

        var later = await other.FishForMessageAsync<MessageArriving>(_ => true, WaitTimeout);
        await other.FishForMessageAsync<MessageReceived>(_ => true, WaitTimeout);
        using var copy = new MemoryStream();
        later.Content.CopyTo(copy);
        Assert.Equal(Film, copy.ToArray());
    }

    [Fact]
    public async Task Reading_should_fail_when_the_rest_never_comes()
    {
        var parts = await PublishAsync("film");
        var (receiver, probe) = await StartReceiverAsync("hypertoken.broadcast.repair { window = 1 s, retention = 2 s }");
        Send(Dial(receiver), parts[0]);
        await Assert.ThrowsAsync<IOException>(async () =>
            await ReadToEndAsync(await probe.FishForMessageAsync<MessageArriving>(_ => true, WaitTimeout)));
    }

    [Fact]
    public async Task Reading_should_fail_when_the_peer_stops()
    {
        var parts = await PublishAsync("film");
        var (receiver, probe) = await StartReceiverAsync();
        Send(Dial(receiver), parts[0]);
        var reading = ReadToEndAsync(await probe.FishForMessageAsync<MessageArriving>(_ => true, WaitTimeout));
        await receiver.KillAsync();
        await Assert.ThrowsAsync<IOException>(() => reading);
    }

    [Fact]
    public async Task A_message_should_be_announced_again_when_it_goes_on_after_a_crash()
    {
        var parts = await PublishAsync("film");
        var (receiver, probe) = await StartReceiverAsync();
        Send(Dial(receiver), parts[0]);
        var cutShort = ReadToEndAsync(await probe.FishForMessageAsync<MessageArriving>(_ => true, WaitTimeout));
        receiver.Actor.Tell(Kill.Instance);
        await Assert.ThrowsAsync<IOException>(() => cutShort);
        await receiver.InspectAsync();

        var link = Dial(receiver);
        Send(link, parts[1]);
        Send(link, parts[2]);
        Assert.Equal(Film, await ReadToEndAsync(await probe.FishForMessageAsync<MessageArriving>(_ => true, WaitTimeout)));
    }

    [Fact]
    public async Task The_application_should_not_hear_of_messages_that_are_not_for_it()
    {
        var (ofTopics, film) = (await PublishAsync(TopicMessage.MessageType), await PublishAsync("film"));
        var (receiver, probe) = await StartReceiverAsync();
        var link = Dial(receiver);
        foreach (var part in ofTopics.Concat(film))
            Send(link, part);

        Assert.Equal("film", (await probe.FishForMessageAsync<MessageArriving>(_ => true, WaitTimeout)).Type);
        Assert.Equal("film", (await probe.FishForMessageAsync<MessageReceived>(_ => true, WaitTimeout)).Body.Type);
    }

    /// <summary>Publishes the film from a peer to the silent peer, and returns what the silent peer receives.</summary>
    private async Task<BroadcastFrame[]> PublishAsync(string type)
    {
        var publisher = await Extension.StartPeerAsync();
        await IntroduceSilentAsync(publisher);
        await publisher.BroadcastAsync(type, Film);
        var parts = new List<BroadcastFrame>();
        while (parts.Count < 3)
            parts.Add(await AskedSilentAsync<BroadcastFrame>());

        await publisher.KillAsync();
        return [.. parts];
    }

    private async Task<(HyperTokenPeer Peer, TestProbe Subscriber)> StartReceiverAsync(string hocon = "")
    {
        var receiver = await StartPeerAsync(1, settings: LongTimeoutSettings(hocon));
        var probe = CreateTestProbe();
        await receiver.SubscribeAsync(probe.Ref);
        return (receiver, probe);
    }

    private static void Send(ILink link, BroadcastFrame part) =>
        Assert.True(link.TrySend(
            FrameCodec.Encode(part with { Header = new HopHeader(part.Header.Id, BroadcastPlan.Repair, 0, 1) }), Instant.Zero));

    private static async Task<byte[]> ReadToEndAsync(MessageArriving message)
    {
        using var copy = new MemoryStream();
        await message.Content.CopyToAsync(copy).WaitAsync(WaitTimeout);
        return copy.ToArray();
    }
}
