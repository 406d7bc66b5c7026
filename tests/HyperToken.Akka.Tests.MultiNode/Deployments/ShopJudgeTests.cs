using HyperToken.Simulation.Checking;

namespace HyperToken.MultiNode.Deployments;

/// <summary>The scripts in <c>docker/shop</c> rely on their checker, so it must detect the faults that they look for.</summary>
public sealed class ShopJudgeTests
{
    private const string Id = "00000000-0000-0000-0000-000000000001";
    private const string Order = $"order {Id} at 2026-01-01T00:01:01.1234567Z";
    private const string Bill = $"one bills Ada: 3.00 for Tea ({Order})";
    private const string MarkedBill = $"one bills Ada: 3.00 for Tea ({Order}, perhaps again)";
    private const string Record = $"one records {Order}";

    [Theory]
    [InlineData(null, Bill, Record)]
    [InlineData(null, Bill, MarkedBill, Record)]
    [InlineData(SubscriptionChecker.NoSilentLoss, Bill)]
    [InlineData(SubscriptionChecker.NoSilentLoss, Record)]
    [InlineData(SubscriptionChecker.RedeliveriesMarked, Bill, Bill, Record)]
    [InlineData(ShopChecker.NoGap, Bill, Record, "SubscriptionGap { Topic = orders }")]
    public void An_accepted_order_should_be_billed_and_recorded_once_or_with_a_mark(string? broken, params string[] printed)
    {
        LogLine[] container =
        [
            LogLine.Parse("""{"log":"one has joined the cluster\n","stream":"stdout","time":"2026-01-01T00:00:00.123456789Z"}"""),
            .. printed.Select(text => LogLine.Parse($"2026-01-01T00:01:01.123456789Z stdout F {text}")),
        ];
        var order = LogLine.Parse($$"""2026-01-01T00:01:00Z {"id":"{{Id}}","customer":"Ada","takenBy":"one"}""");

        var judge = new ShopChecker(new ShopLogs([container], [order], Events: []), LogLine.TimeOf("2026-01-01T00:02:00Z"));

        Assert.Equal(broken, judge.History.Violations.Keys.FirstOrDefault());
    }
}
