extern alias specs;

using specs::HyperToken.MultiNode.Service;

namespace HyperToken.EndToEnd.Tests;

/// <summary>Log files, cursors and groups outlast an upgrade from the released libraries, and a rollback to them.</summary>
public sealed class ReleasedLogTests : IAsyncLifetime
{
    private readonly MixedService _service = new();

    [ReleasedFact]
    public Task Files_of_the_latest_release_should_go_on_where_they_were() => GoOnFromFilesAsync(Libraries.LatestRelease, Libraries.Today);

    [ReleasedFact]
    [Trait("Run", "Nightly")]
    public Task Files_of_today_should_go_on_where_they_were_after_a_rollback() =>
        GoOnFromFilesAsync(Libraries.Today, Libraries.LatestRelease);

    [ReleasedFact]
    [Trait("Run", "Nightly")]
    public async Task A_released_keeper_should_keep_the_delays_of_very_many_postponed_messages()
    {
        const int Postponed = 20_000;
        var keeper = _service.Add("keeper", hasFile: true);
        var member = _service.Add("member", isMember: true);
        await _service.StartAsync(keeper, Libraries.LatestRelease, seed: keeper);
        await _service.StartAsync(member, Libraries.Today, seed: keeper, $"{ServiceProgram.Postpones} = on");
        for (var published = 1000; published <= Postponed; published += 1000)
        {
            keeper.Publish(1000);
            await _service.UntilAsync("the member postpones them", () => member.AsMember.Count >= published);
        }

        await _service.StopAsync(member);
        await _service.StartAsync(member, Libraries.Today, seed: keeper);
        await _service.PublishAsync(keeper);
        await _service.HandleAsync();

        Assert.Equal(Enumerable.Range(1, Postponed + MixedService.BatchSize), member.AsMember.Select(each => each.Number.Value).Order());
    }

    [ReleasedFact]
    [Trait("Run", "Nightly")]
    public async Task Cursors_that_members_keep_should_outlast_a_rolling_upgrade_and_a_rolling_rollback()
    {
        var (first, second) = (_service.Add("first"), _service.Add("second"));
        await _service.StartAsync(first, Libraries.LatestRelease, seed: first);
        await _service.StartAsync(second, Libraries.LatestRelease, seed: first);
        await _service.PublishAsync(first);
        await _service.UntilReceivedAsync(first, second);

        // The release skips its last save if its keeper has just been late with a response. The last messages then come again, marked.
        var upgraded = await RestartBothAsync(Libraries.Today);
        Assert.All(upgraded, node => Assert.InRange(node.Repeated, 0, MixedService.BatchSize));
        Assert.Equal(upgraded, await RestartBothAsync(Libraries.LatestRelease));

        async Task<(int Repeated, int Marked)[]> RestartBothAsync(Libraries libraries)
        {
            foreach (var (node, keeper) in ((ServiceNode, ServiceNode)[])[(second, first), (first, second)])
            {
                await _service.StopAsync(node);
                await _service.PublishAsync(keeper);
                await _service.StartAsync(node, libraries, seed: keeper);
                await _service.PublishAsync(node);
                await _service.UntilReceivedAsync(first, second);
            }

            return [(first.Named.Repeated, first.Named.Marked), (second.Named.Repeated, second.Named.Marked)];
        }
    }

    [ReleasedFact]
    [Trait("Run", "Nightly")]
    public async Task Released_and_new_members_should_share_a_group_and_hand_it_over_in_both_directions()
    {
        // On a busy machine a new node may not hear the dispatcher for seconds. Like a node behind a cut, it would then dispatch too.
        const string second = $"{ServiceProgram.AwaitsMember} = on";
        var publisher = _service.Add("publisher");
        var (released, today) = (_service.Add("released", isMember: true), _service.Add("today", isMember: true));
        await _service.StartAsync(publisher, Libraries.Today, seed: publisher);

        // A dispatcher passes messages on only while its own member is busy.
        const string busy = $"{ServiceProgram.Work}.member = 100 ms";
        await _service.StartAsync(released, Libraries.LatestRelease, seed: publisher, busy);
        await _service.StartAsync(today, Libraries.Today, seed: publisher, $"{second}\n{busy}");
        _service.OnTick = PublishUnlessBehind;
        await ShareAsync(dispatcher: released, today);

        // The oldest node with a member dispatches.
        await _service.StopAsync(released);
        await _service.StartAsync(released, Libraries.LatestRelease, seed: publisher, $"{second}\n{busy}");
        await ShareAsync(dispatcher: today, released);

        await _service.StopAsync(today);
        await _service.StartAsync(today, Libraries.Today, seed: publisher, second);
        await ShareAsync(dispatcher: released, today);

        Assert.DoesNotContain(_service.Handled.CountBy(each => each.Number), each => each.Value > 1);

        // A released dispatcher that stops waits 3 s for confirmations. The next one repeats the messages that are still open.
        void PublishUnlessBehind()
        {
            if (publisher.Ordered - _service.Handled.Count() < 10)
                publisher.Publish(1);
        }
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _service.DisposeAsync().AsTask();

    /// <summary>Two subscribers stop gracefully and miss some messages. Their publisher is killed, which leaves a WAL behind.</summary>
    private async Task GoOnFromFilesAsync(Libraries before, Libraries after)
    {
        var (publisher, subscriber) = (_service.Add("publisher", hasFile: true), _service.Add("subscriber", hasFile: true));
        var member = _service.Add("member", hasFile: true, isMember: true);
        await _service.StartAsync(publisher, before, seed: publisher);
        await _service.StartAsync(subscriber, before, seed: publisher);
        await _service.StartAsync(member, before, seed: publisher);
        await _service.PublishAsync(publisher);
        await _service.UntilReceivedAsync(publisher, subscriber);
        await _service.HandleAsync();
        await _service.StopAsync(subscriber);
        await _service.StopAsync(member);
        await _service.PublishAsync(publisher);
        await publisher.KillAsync();

        // The subscriber starts alone, so only its own file can have its cursor. Only the publisher's file has the missed messages.
        await _service.StartAsync(subscriber, after, seed: subscriber);
        await _service.StartAsync(publisher, after, seed: subscriber);
        await _service.StartAsync(member, after, seed: subscriber);
        await _service.PublishAsync(publisher);
        await _service.UntilReceivedAsync(publisher, subscriber);
        await _service.HandleAsync();

        Assert.Equal((0, 0), (subscriber.Named.Repeated, subscriber.Named.Marked));
        Assert.Equal(_service.Accepted.Count(), _service.Handled.Count());
        Assert.All([publisher, subscriber, member], node => Assert.DoesNotContain("begins anew", MixedService.LogOf(node)));
    }

    /// <summary>Waits until both members have handled further messages, and the group lacks none.</summary>
    private async Task ShareAsync(ServiceNode dispatcher, ServiceNode other)
    {
        const string dispatches = "This node dispatches";
        await _service.UntilAsync($"{dispatcher} dispatches", () => MixedService.LogOf(dispatcher).Contains(dispatches));
        foreach (var member in (ServiceNode[])[dispatcher, other])
        {
            var before = member.AsMember.Count;
            await _service.UntilAsync($"{member} takes its share", () => member.AsMember.Count >= before + 20);
        }

        await _service.HandleAsync();
        Assert.DoesNotContain(dispatches, MixedService.LogOf(other));
    }
}
