using HyperToken.Overlay.Broadcast;

namespace HyperToken.Overlay.Tests.Broadcast.FlowControl;

/// <summary>How long a peer that is about to stop waits for its own messages.</summary>
public sealed class SendWaitTests
{
    private const int Pending = 1000;

    private readonly SendWait _wait = new(
        new SendProgress(Pending, ConfirmedBytes: 50, Patience: default),
        Instant.Zero,
        minPatience: TimeSpan.FromSeconds(3),
        limit: TimeSpan.FromSeconds(60));

    [Fact]
    public void Progress_should_extend_the_wait_up_to_the_limit()
    {
        for (var second = 2; second < 60; second += 2)
            Assert.Equal(SendOutlook.Progressing, Update(second, confirmed: 50 + second));

        Assert.Equal(SendOutlook.OutOfTime, Update(second: 60, confirmed: 110));
        Assert.Equal(Pending - 60, _wait.BytesLeft);
    }

    [Theory]
    [InlineData(0, 5)]
    [InlineData(10, 12)]
    public void Without_progress_the_wait_should_end_when_the_line_has_had_its_time(int patience, int end)
    {
        Update(second: 2, confirmed: 51);

        Assert.Equal(SendOutlook.Progressing, Update(end - 1, confirmed: 51, patience));
        Assert.Equal(SendOutlook.Stalled, Update(end, confirmed: 51, patience));
    }

    [Fact]
    public void A_link_that_closes_should_neither_count_as_progress_nor_hide_that_of_others()
    {
        Update(second: 2, confirmed: 10);

        Assert.Equal(SendOutlook.Stalled, Update(second: 3, confirmed: 10));
        Assert.Equal(SendOutlook.Progressing, Update(second: 4, confirmed: 11));
    }

    private SendOutlook Update(int second, long confirmed, int patience = 0) =>
        _wait.Update(new SendProgress(Pending, confirmed, TimeSpan.FromSeconds(patience)), Instant.Zero + TimeSpan.FromSeconds(second));
}
