using Akka.Actor;
using Akka.TestKit;
using HyperToken.Topics;

namespace HyperToken.Tests.Topics;

public sealed class SendAndAskTests : TopicsTestKit
{
    [Fact]
    public async Task Actors_of_one_name_should_take_turns_unless_all_are_meant()
    {
        var topics = await StartTopicsAsync(3);
        TestProbe[] workers = [CreateTestProbe(), CreateTestProbe(), CreateTestProbe()];
        await Task.WhenAll(workers.Select((worker, node) => topics[node].RegisterAsync("worker", worker)));

        for (var i = 0; i < 6; i++)
            Assert.True(await topics[0].SendAsync("worker", "job"));

        await topics[0].SendAsync("worker", "near", new SendOptions { PrefersThisNode = true });
        await topics[0].SendToAllAsync("worker", "far", new SendOptions { SkipsThisNode = true });
        await topics[0].SendToAllAsync("worker", "all", new SendOptions { Sender = TestActor });

        Assert.All(workers, (worker, node) => Assert.Equal(["job", "job", node == 0 ? "near" : "far", "all"], worker.ReceiveN(4)));
        Assert.All(workers, worker => Assert.Equal(TestActor, worker.Sender));
    }

    [Fact]
    public async Task Calls_that_end_when_accepted_should_keep_their_order_and_reach_no_topic_of_that_name()
    {
        var topics = await StartTopicsAsync(2);
        TestProbe[] workers = [CreateTestProbe(), CreateTestProbe()];
        await Task.WhenAll(workers.Select((worker, node) => topics[node].RegisterAsync("worker", worker)));
        await topics[0].SubscribeAsync("worker", TestActor);

        for (var i = 0; i < 300; i++)
            await topics[0].SendToAllAsync("worker", i, new SendOptions { EndsWhenAccepted = i % 10 > 0 });

        Assert.True(await topics[0].SendAsync("nobody", "lost", new SendOptions { EndsWhenAccepted = true }));
        Assert.All(workers, worker => Assert.Equal(Enumerable.Range(0, 300).Cast<object>(), worker.ReceiveN(300)));
        await topics[0].PublishAsync("worker", "published");
        ExpectMsg("published");
    }

    [Fact]
    public async Task An_actor_should_be_found_by_its_path_until_it_unregisters()
    {
        var topics = await StartTopicsAsync(2);
        var path = TestActor.Path.ToStringWithoutAddress();
        topics[1].Register(TestActor);
        await AwaitConditionAsync(() => topics[0].SendAsync(path, "hello"), WaitTimeout);
        ExpectMsg("hello");

        await topics[1].UnregisterAsync(path, TestActor);
        await AwaitConditionAsync(async () => !await topics[0].SendAsync(path, "too late"), WaitTimeout);
        ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public async Task A_question_should_return_the_first_answer_of_its_type_or_all()
    {
        var topics = await StartTopicsAsync(3);
        foreach (var (node, answer) in topics.Zip<HyperTokenTopics, object>(["no number", 1, 2]))
            await node.SubscribeAsync("who-has", Sys.ActorOf(Props.Create(() => new Answering(answer))));

        Assert.InRange(await topics[0].AskAsync<int>("who-has", "tea", WaitTimeout), 1, 2);
        await AwaitAssertAsync(
            async () => Assert.Equal([1, 2], (await topics[0].AskAllAsync<int>("who-has", "tea", TimeSpan.FromMilliseconds(300))).Order()),
            WaitTimeout);
    }

    [Fact]
    public async Task A_question_that_nobody_answers_should_time_out_with_its_topic()
    {
        var topics = Assert.Single(await StartTopicsAsync(1));
        var timeout = await Assert.ThrowsAsync<AskTimeoutException>(() =>
            topics.AskAsync<int>("who-has", "tea", TimeSpan.FromMilliseconds(1)));
        Assert.Contains("'who-has'", timeout.Message);
    }

    private sealed class Answering(object answer) : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(answer);
    }
}
