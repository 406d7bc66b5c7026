using System.Threading.Channels;
using HyperToken.Topics;

namespace HyperToken.Commands.Tests;

/// <summary>The commands that list and manage subscriptions.</summary>
public sealed class SubscriptionCommandTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_parked_message_should_be_shown_and_retried()
    {
        await using var pbm = new Terminal("hypertoken.cmd.allow-changes = on");
        var topics = await HyperTokenTopics.StartAsync((await pbm.StartPeersAsync(1))[0]);
        var calls = Channel.CreateUnbounded<string>();
        var options = new SubscriptionOptions<byte[]> { Name = "billing", MaxAttempts = 1 };
        var subscriber = await topics.HandleAsync("orders", options, async (order, stop) =>
        {
            await calls.Writer.WriteAsync(order.Id, stop);
            if (order.Message.Length > 0 && !order.MayBeRepeated)
                throw new FormatException("No\u001b[2J customer.");
        });
        await topics.PublishAsync("orders", "tea"u8.ToArray());
        await topics.PublishAsync("orders", Array.Empty<byte>());

        // The second message comes only after the first is parked.
        var (id, _) = (await NextAsync(), await NextAsync());

        Assert.Matches("billing +named +orders", await pbm.TypeAsync("hypertoken subscriptions"));
        Assert.Contains("FormatException: No·[2J customer.", await pbm.TypeAsync("hypertoken failed -n billing -t orders"));
        Assert.Matches("\ntext +tea$", await pbm.TypeAsync($"hypertoken show -n billing -i {id[..6]}"));
        Assert.Matches("\nretried +1$", await pbm.TypeAsync("hypertoken retry -n billing -i all"));
        Assert.Equal(id, await NextAsync());
        Assert.Matches("\nskipped +0$", await pbm.TypeAsync("hypertoken skip -n billing -i all"));
        Assert.Contains("\nrewoundTo ", await pbm.TypeAsync("hypertoken rewind -n billing -s 0s"));
        await subscriber.DisposeAsync();
        Assert.Matches("\ndeleted +yes$", await pbm.TypeAsync("hypertoken delete -n billing"));

        Task<string> NextAsync() => calls.Reader.ReadAsync().AsTask().WaitAsync(WaitTimeout);
    }

    [Theory]
    [InlineData("failed", "'failed' needs the name of a subscription or a group.")]
    [InlineData("show -n billing -i all", "The id is 'all'; allowed: a prefix or suffix of its 16 hexadecimal digits.")]
    [InlineData("failed -n bil\u001bling", "No subscription or group is named 'bil·ling'. 'hypertoken subscriptions' lists them.")]
    public async Task A_wrong_argument_should_be_explained(string line, string expected)
    {
        await using var pbm = new Terminal("hypertoken.cmd.allow-changes = on");
        await pbm.StartPeersAsync(1);

        Assert.Equal(expected, await pbm.FailAsync($"hypertoken {line}"));
    }
}
