using System.Collections.Concurrent;
using Akka.Actor;
using HyperToken.TopicHosts;
using HyperToken.Topics;

namespace HyperToken.Tests.Topics;

public sealed class GroupTests : TopicsTestKit
{
    private readonly ConcurrentQueue<(string Member, int Number, bool IsMarked)> _handled = [];

    [Fact]
    public async Task One_member_of_each_group_should_get_each_object()
    {
        var topics = await StartTopicsAsync(3);
        var allHaveWork = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        foreach (var (node, member) in ((int, string)[])[(0, "billing 1"), (1, "billing 2"), (1, "billing 3"), (2, "shipping 1")])
            await topics[node].SubscribeGroupAsync("orders", member[..^2], NewMember(member, confirmAfter: allHaveWork.Task));

        // A dispatcher prefers its own member, so the others get work only while that one is busy.
        await PublishAsync(topics[2], 0, 200);
        await AwaitAssertAsync(() => Assert.Equal(4, _handled.DistinctBy(each => each.Member).Count()), WaitTimeout);
        allHaveWork.SetResult();
        await AwaitAssertAsync(() => Assert.Equal(400, _handled.Count), WaitTimeout);

        Assert.All(
            _handled.GroupBy(each => each.Member[..^2]),
            group => Assert.Equal(Enumerable.Range(0, 200), group.Select(each => each.Number).Order()));
        Assert.DoesNotContain(_handled, each => each.IsMarked);
    }

    [Fact]
    public async Task Another_member_should_get_what_a_stopped_one_has_not_confirmed_with_a_mark()
    {
        var topics = await StartTopicsAsync(2);
        var stopping = CreateTestProbe();
        await topics[1].SubscribeGroupAsync("orders", "billing", stopping);
        await topics[0].PublishAsync("orders", 7);
        Assert.False(stopping.ExpectMsg<Confirmable<int>>(WaitTimeout).MayBeRepeated);

        await topics[1].SubscribeGroupAsync("orders", "billing", NewMember("other"));
        Sys.Stop(stopping);
        await AwaitAssertAsync(() => Assert.Equal([("other", 7, true)], _handled), WaitTimeout);
        await AwaitAssertAsync(async () => Assert.Equal(1, (await topics[1].Peer.InspectAsync()).Topics.Counters.Repeated), WaitTimeout);
    }

    [Fact]
    public async Task An_object_that_a_member_holds_should_turn_marked_when_its_dispatcher_has_crashed()
    {
        var topics = await StartTopicsAsync(2);
        var (first, second) = (CreateTestProbe(), CreateTestProbe());
        await topics[0].SubscribeGroupAsync("orders", "billing", first);
        await topics[1].SubscribeGroupAsync("orders", "billing", second);
        await PublishAsync(topics[0], 0, 2);
        var held = new[] { first, second }.Select(member => member.ExpectMsg<Confirmable<int>>(WaitTimeout)).ToArray();
        var dispatcher = -1;
        await AwaitAssertAsync(async () =>
        {
            var reports = await Task.WhenAll(topics.Select(each => each.Peer.InspectAsync()));
            dispatcher = Assert.Single(reports.Index(), each => each.Item.Log.Subscriptions.Count > 0).Index;
        }, WaitTimeout);
        Assert.False(held[1 - dispatcher].MayBeRepeated);

        await topics[dispatcher].Peer.KillAsync();
        await AwaitAssertAsync(() => Assert.True(held[1 - dispatcher].MayBeRepeated), WaitTimeout);
    }

    [Fact]
    public async Task A_group_should_go_on_where_it_was_on_another_node_after_all_its_members_have_left()
    {
        var topics = await StartTopicsAsync(3);
        await topics[0].SubscribeGroupAsync("orders", "billing", NewMember("first"));
        await PublishAsync(topics[2], 0, 50);
        await AwaitAssertAsync(() => Assert.Equal(50, _handled.Count), WaitTimeout);
        await topics[0].Peer.LeaveAsync();

        await PublishAsync(topics[2], 50, 50);
        await topics[1].SubscribeGroupAsync("orders", "billing", NewMember("second"));
        await AwaitAssertAsync(
            () => Assert.Equal(Enumerable.Range(0, 100).Select(i => (i < 50 ? "first" : "second", i, false)), _handled), WaitTimeout);
    }

    private static Task PublishAsync(HyperTokenTopics topics, int first, int count) =>
        Task.WhenAll(Enumerable.Range(first, count).Select(number => topics.PublishAsync("orders", number)));

    private IActorRef NewMember(string name, Task? confirmAfter = null) =>
        Sys.ActorOf(Props.Create(() => new Member(name, _handled, confirmAfter ?? Task.CompletedTask)));

    private sealed class Member : ReceiveActor
    {
        public Member(string name, ConcurrentQueue<(string, int, bool)> handled, Task confirmAfter) =>
            ReceiveAsync<Confirmable<int>>(async order =>
            {
                handled.Enqueue((name, order.Message, order.MayBeRepeated));
                await confirmAfter;
                order.Confirm();
            });
    }
}
