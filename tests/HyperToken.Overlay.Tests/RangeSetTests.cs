namespace HyperToken.Overlay.Tests;

public sealed class RangeSetTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 20)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void It_should_hold_the_same_numbers_as_a_plain_set_in_as_few_ranges_as_possible(int seed)
    {
        var (random, set, model) = (new Random(seed), new RangeSet(), new SortedSet<int>());
        for (var step = 0; step < 300; step++)
        {
            var numbers = Enumerable.Range(random.Next(1, 60), random.Next(1, 8)).ToArray();
            var (first, last) = ((ulong)numbers[0], (ulong)numbers[^1]);
            Assert.Equal(model.Overlaps(numbers), set.Overlaps(first, last));
            if (random.Next(2) == 0)
            {
                set.Add(first, last);
                model.UnionWith(numbers);
            }
            else
            {
                set.Remove(first, last);
                model.ExceptWith(numbers);
            }

            Assert.Equal(model, RangeSet.Of(set.Bounds).Ranges.SelectMany(range => Enumerable.Range((int)range.First,
                (int)(range.Last - range.First + 1))));
            Assert.Equal(model.Count(number => !model.Contains(number - 1)), set.Ranges.Count);
        }
    }
}
