using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Topics;

namespace HyperToken.Messaging.Tests.Topics;

public sealed class PatternIndexTests
{
    private const int MaxDepth = PatternIndex<int>.MaxDepth;

    private readonly PatternIndex<int> _index = new();

    /// <summary>Some patterns are invalid, as those of another node may be. A common prefix moves them across the depth limit.</summary>
    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 0)]
    [InlineData(3, MaxDepth - 2)]
    [InlineData(4, MaxDepth - 1)]
    [InlineData(5, MaxDepth)]
    public void The_index_should_find_exactly_the_patterns_that_match(int seed, int prefixWords)
    {
        var random = new Random(seed);
        string[] words = ["a", "a", "b", "ab", "*", "*", ">", ""];
        string Draw() => string.Join('.', Enumerable.Repeat("p", prefixWords).Concat(random.GetItems(words, random.Next(1, 5))));

        List<(string Pattern, int Item)> entries = [];
        for (var step = 0; step < 3000; step++)
        {
            entries.Add((Draw(), step));
            _index.Add(entries[^1].Pattern, step);
            if (random.Next(100) < entries.Count && entries[random.Next(entries.Count)] is var gone && entries.Remove(gone))
                _index.Remove(gone.Pattern, gone.Item);

            _index.Remove(Draw(), -1);
            var topic = Draw();
            Assert.Equal(
                entries.Where(each => TopicPattern.Matches(each.Pattern, topic)).Select(each => each.Item),
                _index.Matching(topic).ToArray().Order());
        }

        entries.ForEach(each => _index.Remove(each.Pattern, each.Item));
        Assert.True(_index.IsEmpty);
    }

    [Fact]
    public void Patterns_that_do_not_match_should_not_be_visited()
    {
        _index.Add("orders.*.new", -1);
        _index.Add("*.eu.>", -2);
        _index.Matching("orders.eu.new");
        var visited = _index.Visited;

        for (var i = 0; i < 10_000; i++)
        {
            foreach (var pattern in (string[])[$"shop{i}.>", $"orders.c{i}.*", $"*.eu.s{i}", $"orders.*.new.{i}", "orders.*"])
                _index.Add(pattern, i);
        }

        Assert.Equal([-1, -2], _index.Matching("orders.eu.new").ToArray());
        Assert.Equal(visited, _index.Visited);
    }

    [Fact]
    public void A_search_should_allocate_nothing()
    {
        _index.Add("orders.*.new", 1);
        _index.Add("orders.>", 2);
        _index.Matching("orders.eu.new");

        var before = GC.GetAllocatedBytesForCurrentThread();
        var count = _index.Matching("orders.us.new").Length;
        Assert.Equal((0, 2), (GC.GetAllocatedBytesForCurrentThread() - before, count));
    }

    [Fact]
    public void A_very_long_pattern_should_not_overflow_the_stack()
    {
        var pattern = string.Join('.', Enumerable.Repeat('*', 500_000));
        var topic = pattern.Replace('*', 'a');
        _index.Add(pattern, 1);

        Assert.Equal([1], _index.Matching(topic).ToArray());
        Assert.Empty(_index.Matching($"{topic}.a").ToArray());
        _index.Remove(pattern, 1);
        Assert.True(_index.IsEmpty);
    }
}
