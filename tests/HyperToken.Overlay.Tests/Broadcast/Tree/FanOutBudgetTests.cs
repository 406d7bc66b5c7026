using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Tests.Broadcast.Tree;

public sealed class FanOutBudgetTests
{
    private static readonly TreeSettings Settings = new() { FanOut = 24 };

    [Theory]
    [InlineData(0, 0, 24)]
    [InlineData(1_000, 1_000, 24)]
    [InlineData(10, 1_000, 24)]
    [InlineData(5, 0, 17)]
    [InlineData(1_110, 1_000, 13)]
    [InlineData(2_100, 1_000, 6)]
    [InlineData(60_000, 1_000, 6)]
    public void A_peer_with_more_than_the_mean_load_should_use_a_smaller_fan_out(double load, double mean, int expected) =>
        Assert.Equal(expected, FanOutBudget.Of(Settings.FanOut, load, mean, hops: 1, below: PeerId.Bits));

    [Theory]
    [InlineData(24, 0, 12)]
    [InlineData(24, 50, 12)]
    [InlineData(24, 100, 6)]
    [InlineData(24, 2_000, 4)]
    [InlineData(5, 0, 5)]
    public void A_chunk_should_be_divided_less_the_later_answers_are(int fanOut, int latenessMs, int expected) =>
        Assert.Equal(expected, FanOutBudget.OfChunk(fanOut, TimeSpan.FromMilliseconds(latenessMs)));

    [Fact]
    public void A_message_that_has_come_too_far_should_be_divided_more()
    {
        Assert.Equal(6, Of(hops: 2, PeerId.Bits));
        Assert.Equal(16, Of(hops: 3, PeerId.Bits));

        // That many hops are normal for getting this far down.
        Assert.Equal(6, Of(hops: 3, PeerId.Bits - 5));
        Assert.Equal(16, Of(hops: 4, PeerId.Bits - 5));
    }

    [Theory]
    [InlineData(1_000, 1_700, 16)]
    [InlineData(1_000, 1_701, 6)]
    [InlineData(20, 230, 16)]
    [InlineData(20, 231, 6)]
    public void An_overloaded_peer_should_limit_its_fan_out_even_after_many_hops(double mean, double load, int expected) =>
        Assert.Equal(expected, FanOutBudget.Of(Settings.FanOut, load, mean, hops: 3, PeerId.Bits));

    [Fact]
    public void There_should_be_one_subtree_at_least() =>
        Assert.Equal(1, FanOutBudget.Of(2, load: 2_100, meanLoad: 1_000, hops: 1, PeerId.Bits));

    [Theory]
    [InlineData(6, 16)]
    [InlineData(7, 24)]
    public void A_very_late_message_should_get_the_full_fan_out(int hops, int expected) =>
        Assert.Equal(expected, Of(hops, below: PeerId.Bits - 10));

    private static int Of(int hops, int below) => FanOutBudget.Of(Settings.FanOut, load: 1_600, meanLoad: 1_000, hops, below);
}
