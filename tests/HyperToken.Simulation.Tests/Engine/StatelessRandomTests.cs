using HyperToken.Simulation.Engine;

namespace HyperToken.Simulation.Tests.Engine;

public sealed class StatelessRandomTests
{
    /// <summary>These values must never change on any machine, because runs are identified by their random seeds.</summary>
    [Theory]
    [InlineData(0UL, 0UL, 0UL, 0x238275BC38FCBE91UL)]
    [InlineData(1UL, 0UL, 0UL, 0x44E5B98100C67FB0UL)]
    [InlineData(7UL, 123UL, 456UL, 0x9D1022BD625BF88FUL)]
    [InlineData(ulong.MaxValue, ulong.MaxValue, ulong.MaxValue, 0x595B17F487C0E71BUL)]
    public void Random_draws_are_the_same_on_every_machine(ulong seed, ulong a, ulong b, ulong expected) =>
        Assert.Equal(expected, StatelessRandom.Bits(seed, a, b));

    [Fact]
    public void The_number_of_a_word_is_the_same_on_every_machine()
    {
        Assert.Equal(14695981039346656037UL, StatelessRandom.Salt(""));
        Assert.Equal(0xAF63DC4C8601EC8CUL, StatelessRandom.Salt("a"));
        Assert.NotEqual(StatelessRandom.Salt("link"), StatelessRandom.Salt("frame"));
    }

    [Fact]
    public void Every_argument_counts_and_so_does_their_order()
    {
        ulong[] drawn =
        [
            StatelessRandom.Bits(1, 2, 3), StatelessRandom.Bits(2, 1, 3), StatelessRandom.Bits(1, 3, 2), StatelessRandom.Bits(3, 2, 1),
            StatelessRandom.Bits(0, 2, 3), StatelessRandom.Bits(1, 0, 3),
            StatelessRandom.Bits(1, 2, 0),
        ];
        Assert.Distinct(drawn);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(10)]
    [InlineData(1_000_003)]
    [InlineData(long.MaxValue)]
    public void A_number_below_a_bound_stays_below_it(long bound)
    {
        Assert.Equal(0, StatelessRandom.Below(0, bound));
        Assert.Equal(bound - 1, StatelessRandom.Below(ulong.MaxValue, bound));
        for (var i = 0UL; i < 1_000; i++)
            Assert.InRange(StatelessRandom.Below(StatelessRandom.Mix(i), bound), 0, bound - 1);
    }

    [Theory]
    [InlineData(0.0)]
    [InlineData(0.01)]
    [InlineData(0.5)]
    [InlineData(0.99)]
    public void The_share_of_draws_below_a_threshold_matches_its_probability(double probability)
    {
        const int Count = 100_000;
        var below = Enumerable.Range(0, Count).Count(i => StatelessRandom.Bits(5, 6, (ulong)i) < StatelessRandom.Threshold(probability));

        // Five standard deviations.
        var tolerance = 5 * Math.Sqrt(probability * (1 - probability) / Count);
        Assert.InRange((double)below / Count, probability - tolerance, probability + tolerance);
    }
}
