using HyperToken.Metrics;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Tests.Metrics;

[Collection(Observer.Collection)]
public sealed class ValidationMetricsTests() : LiveTestKit("hypertoken.broadcast.validation { mute-after = 1, timeout = 1 m }")
{
    private const string Outcomes = "hypertoken.validation.outcomes";
    private readonly TaskCompletionSource<MessageVerdict> _lateVerdict = new();

    [Fact]
    public async Task Every_outcome_should_have_a_series_from_the_start()
    {
        var peer = await StartPeerAsync(0);
        using var metrics = await PeerMetrics.StartAsync(peer);
        using var observer = new Observer(peer);

        Assert.Equal(
            ["accepted", "rejected", "dropped", "ignored", "failed", "timedOut", "overflow", "muted", "banned"],
            observer.Observe().Where(each => each.Name == Outcomes).Select(each => each.Tags.Replace("hypertoken.outcome=", "")));
    }

    [Fact]
    public async Task Junk_should_be_counted_where_it_is_rejected_and_where_it_comes_from()
    {
        var (sender, judge) = await StartPairAsync();

        await sender.BroadcastAsync("junk", new byte[1]);
        await ShowsAsync(judge, 1, Outcomes, "hypertoken.outcome=rejected");
        await ShowsAsync(sender, 1, "hypertoken.broadcast.declined");
        await ShowsAsync(judge, 0, "hypertoken.validation.mutes");

        await sender.BroadcastAsync("junk", new byte[1]);
        await ShowsAsync(judge, 1, "hypertoken.validation.mutes");
    }

    [Fact]
    public async Task A_broadcast_should_count_as_waiting_until_its_verdict()
    {
        var (sender, judge) = await StartPairAsync();

        await sender.BroadcastAsync("late", new byte[1]);
        await ShowsAsync(judge, 1, "hypertoken.validation.waiting");

        _lateVerdict.SetResult(MessageVerdict.Accept);
        await ShowsAsync(judge, 1, Outcomes, "hypertoken.outcome=accepted");
        await ShowsAsync(judge, 0, "hypertoken.validation.waiting");
    }

    [Fact]
    public async Task An_own_broadcast_that_is_refused_should_be_counted_apart()
    {
        var (_, judge) = await StartPairAsync();

        await Assert.ThrowsAsync<BroadcastRejectedException>(() => judge.BroadcastAsync("junk", new byte[1]));

        await ShowsAsync(judge, 1, "hypertoken.validation.own_refused");
        await ShowsAsync(judge, 0, Outcomes, "hypertoken.outcome=rejected");
    }

    [Fact]
    public async Task A_ban_should_count_until_it_ends()
    {
        var (sender, judge) = await StartPairAsync();

        await judge.BanAsync(sender.Id, TimeSpan.FromHours(1));
        await ShowsAsync(judge, 1, "hypertoken.validation.bans");

        await judge.BanAsync(sender.Id, TimeSpan.FromMilliseconds(1));
        await ShowsAsync(judge, 0, "hypertoken.validation.bans");
    }

    private async Task<(HyperTokenPeer Sender, HyperTokenPeer Judge)> StartPairAsync()
    {
        var sender = (await StartNetworkAsync(1))[0];
        var judge = await Extension.StartPeerAsync(new PeerOptions
        {
            Id = PeerId.Derive(1, 1),
            Validator = async (message, _) => message.Type == "late" ? await _lateVerdict.Task : MessageVerdict.Reject("junk"),
        });
        await judge.JoinAsync(sender.Contact);
        await AwaitConditionAsync(async () => (await sender.InspectAsync()).Table.Contains(judge.Id), WaitTimeout);
        return (sender, judge);
    }

    private async Task ShowsAsync(HyperTokenPeer peer, double expected, string name, string tags = "")
    {
        using var metrics = await PeerMetrics.StartAsync(peer);
        using var observer = new Observer(peer);
        await AwaitAssertAsync(
            async () =>
            {
                await metrics.RefreshAsync();
                Assert.Equal(expected, Assert.Single(observer.Observe(), each => each.Name == name && each.Tags == tags).Value);
            },
            WaitTimeout);
    }
}
