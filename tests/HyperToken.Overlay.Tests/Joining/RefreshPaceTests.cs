using HyperToken.Overlay.Joining;

namespace HyperToken.Overlay.Tests.Joining;

public sealed class RefreshPaceTests
{
    private const int Contacts = 200;

    [Theory]
    [InlineData(true, new[] { 10, 40, 130, 250 })]
    [InlineData(false, new[] { 10, 20, 30, 40 })]
    public void Refreshes_should_become_rarer_without_churn_unless_their_interval_was_set(bool backsOff, int[] intervals) =>
        Assert.Equal(intervals, Refreshes(new RefreshPace(backsOff)).Take(4));

    [Fact]
    public void One_change_should_end_the_back_off()
    {
        var pace = new RefreshPace(backsOff: true);
        _ = Refreshes(pace).ElementAt(3);

        pace.OnChange();

        Assert.Equal(10, Refreshes(pace).First());
    }

    private static IEnumerable<int> Refreshes(RefreshPace pace) => Enumerable.Range(1, 1_000).Where(_ => pace.EndInterval(Contacts));
}
