using HyperToken.Overlay.Broadcast.Leaves;
using HyperToken.Overlay.Supernode;

namespace HyperToken.Overlay.Tests.Broadcast.Leaves;

public sealed class PrimaryPatienceTests
{
    [Theory]
    [InlineData(30, 0)]
    [InlineData(120, 50)]
    [InlineData(190, 50)]
    public void A_primary_that_is_always_late_should_cause_few_requests(int lateMs, int maxRequests)
    {
        var patience = new PrimaryPatience(new SupernodeSettings());
        var requests = 0;
        for (var message = 0; message < 1_000; message++)
        {
            if (patience.Current.TotalMilliseconds < lateMs)
            {
                requests++;
                patience.OnRequested();
            }

            patience.OnMessage(length: 256);
        }

        Assert.InRange(requests, 0, maxRequests);
        Assert.InRange(patience.Current.TotalMilliseconds, 70, Math.Max(70, 1.25 * lateMs));
    }

    [Fact]
    public void A_leaf_should_not_hurry_while_messages_are_long()
    {
        var patience = new PrimaryPatience(new SupernodeSettings());

        patience.OnMessage(length: 8_000);

        Assert.Equal(TimeSpan.FromMilliseconds(200), patience.Current);
    }

    [Fact]
    public void A_wait_that_was_set_should_not_be_shortened()
    {
        var patience = new PrimaryPatience(new SupernodeSettings { AnnouncementWait = TimeSpan.FromMilliseconds(200) });

        patience.OnMessage(length: 256);

        Assert.Equal(TimeSpan.FromMilliseconds(200), patience.Current);
    }
}
