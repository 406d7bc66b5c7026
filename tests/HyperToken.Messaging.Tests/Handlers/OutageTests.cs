using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Handlers;

/// <summary>Many messages fail in a row, because the database is away or because they are all bad.</summary>
public sealed class OutageTests : HandlerTest
{
    private readonly HashSet<int> _bad = [];
    private bool _isAway;

    /// <summary>Whether the subscription is a group, and the number of its ordering keys.</summary>
    public static TheoryData<bool, int> Orders =>
        new() { { true, 0 }, { true, 1 }, { true, 20 }, { false, 0 }, { false, 1 }, { false, 20 } };

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Without_a_limit_on_attempts_an_outage_should_slow_the_subscription_down_until_it_ends(bool isGroup, bool isDurable)
    {
        var subscribers = HandleOnThreeNodes(isGroup, isDurable, Handler(maxAttempts: int.MaxValue));
        _isAway = true;
        PublishSteadily(2000, perSecond: 100);
        Assert.InRange(Report.Failures, 11, 50);
        Assert.True(Report.IsStalled);

        _isAway = false;
        Run(5);
        Assert.Equal(Enumerable.Range(1, 2000), ConfirmedBy(subscribers));
        Assert.Single(Warnings, text => text.Contains("slows down"));
        Assert.False(Report.IsStalled);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(int.MaxValue)]
    public void A_run_of_bad_messages_should_not_hold_up_the_good_ones_behind_it(int maxAttempts)
    {
        _bad.UnionWith(Enumerable.Range(1, 500));
        var members = HandleOnThreeNodes(isGroup: true, isDurable: false, Handler(maxAttempts));
        PublishObjects(Service.Nodes[0], 600);
        Run(15);

        Assert.Equal(Enumerable.Range(501, 100), ConfirmedBy(members));
    }

    [Theory]
    [MemberData(nameof(Orders))]
    public void A_batch_of_bad_messages_should_be_parked_at_once_and_cost_few_further_attempts(bool isGroup, int keys)
    {
        _bad.UnionWith(Enumerable.Range(1, 990));
        var subscribers = HandleOnThreeNodes(isGroup, isDurable: true, Handler(maxAttempts: 1, keys));
        PublishObjects(Service.Nodes[0], 991);
        Run(10);

        Assert.Equal([991], ConfirmedBy(subscribers));
        Assert.Equal(990, Report.Parked + Report.Failing);
        Assert.InRange(Report.Failures, 990, 1000);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Bad_messages_should_be_left_alone_once_each_has_failed_between_good_ones(bool isGroup)
    {
        _bad.UnionWith(Enumerable.Range(1, 15));
        HandleOnThreeNodes(isGroup, isDurable: true, Handler(maxAttempts: 1));
        PublishObjects(Service.Nodes[0], 15);
        for (var minute = 0; minute < 20; minute++)
        {
            PublishObjects(Service.Nodes[0], 1);
            Run(60);
        }

        var failures = Report.Failures;
        Run(180);

        Assert.Equal(15, Report.Parked);
        Assert.InRange(failures, 30, 40);
        Assert.Equal(failures, Report.Failures);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(true, 3)]
    [InlineData(false, 1)]
    [InlineData(false, 3)]
    public void An_outage_that_fills_the_subscription_with_parked_messages_should_end_with_none(bool isGroup, int maxAttempts)
    {
        var subscribers = HandleOnThreeNodes(isGroup, isDurable: true, Handler(maxAttempts));
        _isAway = true;
        PublishSteadily(2000, perSecond: 100);
        Run(10);
        var failuresWhenFull = Report.Failures;
        Run(20);
        Assert.True(Report.IsStalled);
        Assert.InRange(Report.Failures - failuresWhenFull, 10, 20);

        _isAway = false;
        Run(5);
        Assert.Equal(Enumerable.Range(1, 2000), ConfirmedBy(subscribers));
        Assert.Equal(0, Report.Parked);
        Assert.False(Report.IsStalled);
        Assert.Single(Warnings, text => text.Contains("may be an outage"));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void A_long_outage_with_a_restart_should_end_with_nothing_parked_although_no_new_message_arrives(bool isGroup, bool crashes)
    {
        var node = Member(hasFile: true);
        var subscriber = Handle(node, isGroup, Handler(maxAttempts: 3));
        _isAway = true;
        PublishObjects(node, 100);
        Run(600);
        Restart(node, crashes);
        Run(90);
        _isAway = false;
        Run(70);

        Assert.Equal(0, Report.Parked);
        Assert.Equal(Enumerable.Range(1, 100), ConfirmedBy(subscriber));
    }

    [Theory]
    [MemberData(nameof(Orders))]
    public void An_outage_between_bad_batches_should_leave_only_the_bad_messages_parked(bool isGroup, int keys)
    {
        _bad.UnionWith([.. Enumerable.Range(1, 20), .. Enumerable.Range(71, 2)]);
        var subscribers = HandleOnThreeNodes(isGroup, isDurable: true, Handler(maxAttempts: 1, keys));
        _isAway = true;
        PublishObjects(Service.Nodes[0], 72);
        Run(2);
        _isAway = false;
        Run(120);

        Assert.Equal(Enumerable.Range(21, 50), ConfirmedBy(subscribers));
        Assert.Equal(22, Report.Parked + Report.Failing);
    }

    [Theory]
    [MemberData(nameof(Orders))]
    public void An_outage_that_returns_during_the_retries_should_end_with_nothing_parked(bool isGroup, int keys)
    {
        var subscribers = HandleOnThreeNodes(isGroup, isDurable: true, Handler(maxAttempts: 1, keys), work: 0.05);
        _isAway = true;
        PublishObjects(Service.Nodes[0], 200);
        Run(20);
        _isAway = false;
        for (var step = 0; step < 1000 && ConfirmedBy(subscribers).Count() < 20; step++)
            Run(0.05);

        _isAway = true;
        Run(20);
        Assert.InRange(Report.Parked, 100, 180);

        _isAway = false;
        Run(90);
        Assert.Equal(Enumerable.Range(1, 200), ConfirmedBy(subscribers));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void After_an_outage_only_the_message_that_shows_its_end_should_overtake_the_parked_ones(bool isGroup)
    {
        var subscribers = HandleOnThreeNodes(isGroup, isDurable: true, Handler(maxAttempts: 1, keys: 1), work: 0.02);
        _isAway = true;
        PublishObjects(Service.Nodes[0], 300);
        Run(2.5);
        Assert.InRange(Report.Parked, 20, 200);

        _isAway = false;
        List<int> confirmed = [];
        for (var step = 0; step < 3000 && confirmed.Count < 300; step++)
        {
            Run(0.01);
            confirmed.AddRange(ConfirmedBy(subscribers).Except(confirmed).ToArray());
        }

        Assert.Equal(Enumerable.Range(1, 300).Except([confirmed[0]]), confirmed.Skip(1));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_message_that_its_handler_parks_should_stay_parked_after_an_outage(bool isGroup)
    {
        var handler = Handler(maxAttempts: 1);
        var subscribers = HandleOnThreeNodes(isGroup, isDurable: true, handler with
        {
            React = (message, attempt) => _isAway && message.Number == 20 ? new(AttemptOutcome.Parks) : handler.React(message, attempt),
        });
        _isAway = true;
        PublishObjects(Service.Nodes[0], 40);
        Run(10);
        _isAway = false;
        Run(70);

        Assert.Equal(Enumerable.Range(1, 40).Except([20]), ConfirmedBy(subscribers));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Attempts_that_overlap_the_start_or_the_end_of_an_outage_should_leave_nothing_parked(bool isGroup)
    {
        var subscribers = HandleOnThreeNodes(isGroup, isDurable: true, Handler(maxAttempts: 1) with
        {
            // Message 1 succeeds after the first failures, and message 40 times out after the first successes.
            React = (message, _) => (message.Number, _isAway) switch
            {
                (1, _) => new(AttemptOutcome.Confirms, TimeSpan.FromSeconds(1)),
                (40, true) => new(AttemptOutcome.Throws, TimeSpan.FromSeconds(20)),
                (_, true) => new(AttemptOutcome.Throws),
                _ => default,
            },
        });
        _isAway = true;
        PublishObjects(Service.Nodes[0], 3);
        Run(2);
        PublishObjects(Service.Nodes[0], 37);
        Run(2);
        _isAway = false;
        Run(30);

        Assert.Equal(Enumerable.Range(1, 40), ConfirmedBy(subscribers));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Without_detection_each_message_should_get_its_attempts_and_no_more(bool isGroup)
    {
        Service.LogSettings = new() { DetectOutages = false };
        HandleOnThreeNodes(isGroup, isDurable: true, Handler(maxAttempts: 2));
        _isAway = true;
        PublishObjects(Service.Nodes[0], 30);
        Run(10);
        _isAway = false;
        PublishObjects(Service.Nodes[0], 1);
        Run(70);

        Assert.Equal(30, Report.Parked);
        Assert.Equal(60, Report.Failures);
    }

    [Fact]
    public void Skipping_all_parked_messages_should_include_the_one_that_probes()
    {
        var node = Member(hasFile: true);
        Handle(node, isGroup: false, Handler(maxAttempts: 1), work: 5);
        _isAway = true;
        PublishObjects(node, 12);
        Run(40);
        for (var step = 0; step < 600 && Report.Failing == 0; step++)
            Run(0.1);

        Assert.Equal(1, Report.Failing);
        Ask(node, new RetryOrSkipMessages(NameOf(node, isGroup: false), Id: null, IsRetry: false));

        Assert.Equal(0, Report.Parked + Report.Failing);
    }

    [Fact]
    public void Probes_should_not_use_up_the_slots_for_hung_handlers()
    {
        var rules = new HandlerRules { MaxAttempts = 1, MaxHung = 16, Timeout = TimeSpan.FromSeconds(1) };
        var node = Member(hasFile: true);
        var subscriber = Handle(node, isGroup: false, FailingAt(AttemptOutcome.Hangs, [.. Enumerable.Range(1, 15)]) with { Rules = rules });
        PublishObjects(node, 15);
        Run(300);
        PublishObjects(node, 1);
        Run(5);

        Assert.Equal([16], ConfirmedBy(subscriber));
    }

    private SimulatedHandler Handler(int maxAttempts, int keys = 0) => new()
    {
        Rules = new() { MaxAttempts = maxAttempts, MaxConcurrency = 4, MaxUnconfirmed = 4, NeedsOrder = keys > 0 },
        KeyOf = keys == 0 ? null : message => (int)message.Number % keys,
        React = (message, _) => _isAway || _bad.Contains((int)message.Number) ? new(AttemptOutcome.Throws) : default,
    };
}
