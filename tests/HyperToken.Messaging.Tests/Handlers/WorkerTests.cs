using HyperToken.Messaging.Handlers;

namespace HyperToken.Messaging.Tests.Handlers;

public sealed class WorkerTests : IWorkerOutput
{
    private readonly List<(int Job, OutcomeKind Kind)> _outcomes = [];
    private readonly Worker _worker;
    private Instant _now = new(1);

    public WorkerTests() =>
        _worker = new Worker(new HandlerRules { MaxUnconfirmed = 64, Timeout = TimeSpan.FromSeconds(3) }, isInGroup: false, this);

    [Fact]
    public void Behind_a_forwarder_the_time_out_should_count_from_the_last_confirmation_of_an_earlier_message()
    {
        var attempts = Enumerable.Range(0, 10).Select(Forward).ToArray();
        foreach (var attempt in attempts[1..])
        {
            Run(2);
            _worker.Confirm(attempt, _now);
        }

        Assert.Equal([0], _outcomes.Where(each => each.Kind == OutcomeKind.Failed).Select(each => each.Job));
    }

    [Fact]
    public void A_handler_that_says_that_it_still_works_should_not_be_overdue()
    {
        var attempt = Forward(0);
        for (var seconds = 0; seconds < 60; seconds += 2)
        {
            Worker.RestartTimeout(attempt, _now);
            Run(2);
        }

        Assert.Empty(_outcomes);
        Run(1);
        Assert.Equal([(0, OutcomeKind.Failed)], _outcomes);
    }

    void IWorkerOutput.Settle(Job job, Outcome outcome) => _outcomes.Add(((int)job.Number, outcome.Kind));

    void IWorkerOutput.Cancel(Attempt attempt)
    {
    }

    void IWorkerOutput.OnSlotFreed()
    {
    }

    void IWorkerOutput.OnCapacityChanged(int room)
    {
    }

    private Attempt Forward(int number)
    {
        _worker.Add(new Job { Number = number }, _now);
        var attempt = _worker.Take(_now)!;
        _worker.OnSubscriberMovedOn(attempt, _now);
        return attempt;
    }

    private void Run(int seconds)
    {
        for (_now += TimeSpan.FromSeconds(seconds); _worker.NextDeadline <= _now;)
            _worker.Advance(_now);
    }
}
