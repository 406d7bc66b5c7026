using HyperToken.Overlay.Joining;

namespace HyperToken.Overlay.Tests.Joining;

public sealed class RefreshPaceTests
{
    private const int Contacts = 200;

    [Theory]
    [InlineData(true, new[] { 120, 240, 360, 480 })]
    [InlineData(false, new[] { 10, 20, 30, 40 })]
    public void Refreshes_should_be_rare_without_churn_unless_their_interval_was_set(bool backsOff, int[] intervals) =>
        Assert.Equal(intervals, Refreshes(new RefreshPace(backsOff)).Take(4));

    [Fact]
    public void One_change_should_end_the_back_off_until_a_refresh_has_found_nothing()
    {
        var pace = new RefreshPace(backsOff: true);
        _ = Refreshes(pace).ElementAt(3);

        pace.OnChange();

        Assert.Equal([10, 130], Refreshes(pace).Take(2));
    }

    [Fact]
    public void A_refresh_with_failures_should_be_repeated_once()
    {
        var pace = new RefreshPace(backsOff: true);

        pace.OnFailures();
        Assert.Equal(10, Refreshes(pace).First());

        pace.OnFailures();
        Assert.Equal(120, Refreshes(pace).First());
    }

    private static IEnumerable<int> Refreshes(RefreshPace pace) => Enumerable.Range(1, 1_000).Where(_ => pace.EndInterval(Contacts));
}
