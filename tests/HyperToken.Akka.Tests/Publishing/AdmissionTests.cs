using HyperToken.Overlay.Broadcast;
using HyperToken.Peers;
using HyperToken.Runtime;
using HyperToken.Topics;

namespace HyperToken.Tests.Publishing;

/// <summary>With free capacity, a call completes synchronously. Its message is as safe as if the peer's actor had taken it.</summary>
public sealed class AdmissionTests() : LiveTestKit("hypertoken.topics.selective = [\"selective\"]")
{
    private const int Messages = 3_000;

    [Theory]
    [InlineData("plain")]
    [InlineData("selective")]
    public async Task A_call_should_end_at_once_and_an_orderly_stop_should_send_its_message(string topic)
    {
        var (publisher, listener) = await StartPairAsync();
        await listener.SubscribeAsync(topic, TestActor);
        await UntilAdmittedAsync(() => publisher.PublishAsync(topic, "first"));

        await PublishAllAsync(publisher, topic);
        await publisher.Peer.LeaveAsync();

        await ExpectAllAsync();
    }

    [Theory]
    [InlineData("plain")]
    [InlineData("selective")]
    public async Task A_peer_that_is_disposed_should_send_the_messages_whose_calls_have_ended(string topic)
    {
        var (publisher, listener) = await StartPairAsync();
        await listener.SubscribeAsync(topic, TestActor);
        await UntilAdmittedAsync(() => publisher.PublishAsync(topic, "first"));

        // Disposing waits for nothing, so the publisher must know of the subscription by then.
        await ExpectMsgAsync("first", WaitTimeout);
        await publisher.PublishAsync(topic, "last");
        await publisher.Peer.DisposeAsync();

        await FishForMessageAsync<string>(text => text == "last", WaitTimeout);
    }

    [Fact]
    public async Task A_message_for_one_peer_should_not_overtake_an_earlier_broadcast()
    {
        var (publisher, listener) = await StartPairAsync();
        await listener.Peer.SubscribeAsync(TestActor);
        for (var round = 0; round < 100; round++)
        {
            await publisher.Peer.BroadcastAsync("all", default);
            await publisher.Peer.SendAsync(listener.Peer.Id, "one", default);
            foreach (var type in (string[])["all", "one"])
                Assert.Equal(type, ((MessageReceived)await FishForMessageAsync(each => each is MessageReceived, WaitTimeout)).Body.Type);
        }
    }

    [Fact]
    public async Task A_crash_of_the_actor_should_keep_every_message_whose_call_has_ended()
    {
        using var trap = new Trap();
        var (publisher, listener) = await StartPairAsync(trap);
        await listener.SubscribeAsync("plain", TestActor);
        await UntilAdmittedAsync(() => publisher.PublishAsync("other", "first"));
        await listener.Peer.BroadcastAsync(nameof(Trap), default);
        await trap.Entered.WaitAsync(WaitTimeout);

        Assert.All(Numbers.Take(100), number => Assert.True(publisher.PublishAsync("plain", number).IsCompletedSuccessfully));
        await EventFilter.Exception<NotSupportedException>().ExpectOneAsync(WaitTimeout, () => Task.Run(trap.Spring));

        Assert.Equal(Numbers.Take(100), ReceiveN(100, WaitTimeout));
    }

    [Fact]
    public async Task A_receipt_should_name_the_message_and_its_caller_may_use_its_memory_again()
    {
        var (publisher, listener) = await StartPairAsync();
        await listener.Peer.SubscribeAsync(TestActor);
        await UntilAdmittedAsync(() => publisher.Peer.BroadcastAsync("other", default));
        var (payload, receipts) = (new byte[1], new List<BroadcastReceipt>());
        for (; payload[0] < 200; payload[0]++)
            receipts.Add(await publisher.Peer.BroadcastAsync("line", payload));

        foreach (var (number, receipt) in receipts.Index())
        {
            var heard = await FishForMessageAsync<IPeerEvent>(each => each is MessageReceived { Body.Type: "line" }, WaitTimeout);
            Assert.Equal(
                (receipt.Id, number, 1), (((MessageReceived)heard).Id, ((MessageReceived)heard).Body.Payload.Span[0], receipt.SentTo));
        }
    }

    [Theory]
    [InlineData("plain")]
    [InlineData("selective")]
    public async Task A_request_should_not_overtake_the_messages_of_its_caller(string topic)
    {
        var (publisher, _) = await StartPairAsync();
        await UntilAdmittedAsync(() => publisher.PublishAsync(topic, "before"));
        for (var number = 0; number < 200; number++)
        {
            publisher.Subscribe(topic, TestActor);
            await publisher.PublishAsync(topic, $"{number}");
            publisher.Unsubscribe(topic, TestActor);
            await publisher.PublishAsync(topic, "between");
        }

        for (var number = 0; number < 200; number++)
            await ExpectMsgAsync($"{number}", WaitTimeout);
    }

    [Fact]
    public async Task A_subscriber_that_wants_the_recent_messages_should_get_each_own_one_once()
    {
        var (publisher, _) = await StartPairAsync();
        var probes = Enumerable.Range(0, 10).Select(_ => CreateTestProbe()).ToArray();
        for (var number = 0; number < Messages; number++)
        {
            if (number % (Messages / probes.Length) == 0)
                publisher.Subscribe("plain", probes[number / (Messages / probes.Length)], withRecent: true);

            await publisher.PublishAsync("plain", $"{number}");
        }

        Assert.All(probes, probe => Assert.Equal(Numbers, probe.ReceiveN(Messages, WaitTimeout)));
    }

    private static IEnumerable<object> Numbers => Enumerable.Range(0, Messages).Select(number => $"{number}");

    private static async Task PublishAllAsync(HyperTokenTopics topics, string topic)
    {
        foreach (var number in Numbers)
            await topics.PublishAsync(topic, number);
    }

    private async Task ExpectAllAsync()
    {
        await FishForMessageAsync<string>(text => text != "first", WaitTimeout);
        Assert.Equal(Numbers.Skip(1), ReceiveN(Messages - 1, WaitTimeout));
    }

    /// <summary>The first calls wait until the actor has reported free capacity.</summary>
    private Task UntilAdmittedAsync(Func<Task> call) => AwaitConditionAsync(
        async () =>
        {
            var task = call();
            var isAdmitted = task.IsCompleted;
            await task;
            return isAdmitted;
        },
        WaitTimeout);

    private async Task<(HyperTokenTopics Publisher, HyperTokenTopics Listener)> StartPairAsync(IPeerObserver? observer = null)
    {
        var (first, second) = (await StartPeerAsync(0, observer), await StartPeerAsync(1));
        var pair = (await HyperTokenTopics.StartAsync(first), await HyperTokenTopics.StartAsync(second));
        await second.JoinAsync(first.Contact);
        await first.InspectAsync();
        return pair;
    }

    /// <summary>Holds a peer's actor when a certain message arrives, and then makes it crash.</summary>
    private sealed class Trap : IPeerObserver, IDisposable
    {
        private readonly TaskCompletionSource _entered = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _sprung = new();

        public Task Entered => _entered.Task;

        public void Spring() => _sprung.TrySetResult();

        public void Dispose() => Spring();

        public void Delivered(EnvelopeBody body, int hops)
        {
            if (body.Type != nameof(Trap) || !_entered.TrySetResult())
                return;

            _sprung.Task.Wait();
            throw new NotSupportedException("This observer is broken.");
        }

        public void PayloadSent(MessageId id)
        {
        }

        public void PayloadReceived(MessageId id, bool duplicate)
        {
        }

        public void PayloadLost(MessageId id)
        {
        }
    }
}
