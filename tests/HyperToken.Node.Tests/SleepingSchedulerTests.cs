using System.Threading.Channels;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Configuration;
using Akka.Event;
using HyperToken.Node.Configuration;
using HyperToken.Node.Scheduling;

namespace HyperToken.Node.Tests;

/// <summary>The theories run against Akka.NET's scheduler too, which shows that both behave alike.</summary>
public sealed class SleepingSchedulerTests : IDisposable
{
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan Never = TimeSpan.FromDays(100);
    private readonly Channel<string> _events = Channel.CreateUnbounded<string>();
    private IDisposable? _scheduler;

    public static TheoryData<Type> Schedulers => [typeof(SleepingScheduler), typeof(HashedWheelTimerScheduler)];

    public void Dispose() => _scheduler?.Dispose();

    [Fact]
    public async Task The_programs_actors_get_scheduled_messages_with_their_sender()
    {
        using var system = ActorSystem.Create("test", ActorSystemConfig.Defaults);
        var actor = system.ActorOf(dsl => dsl.Receive<string>((text, context) => Note($"{text} from {context.Sender.Path.Name}")), "alice");

        system.Scheduler.ScheduleTellOnce(Soon, actor, "once", actor);
        system.Scheduler.ScheduleTellRepeatedly(Soon, Soon, actor, "again", actor);

        Assert.IsType<SleepingScheduler>(system.Scheduler);
        await ExpectAsync("once from alice", "again from alice", "again from alice");
    }

    [Theory]
    [MemberData(nameof(Schedulers))]
    public async Task An_earlier_job_does_not_wait_for_a_later_one(Type type)
    {
        var scheduler = Start(type);
        scheduler.ScheduleOnce(Never, () => Note("later"));

        for (var round = 0; round < 5; round++)
        {
            Parallel.For(0, 500, _ => scheduler.ScheduleOnce(Soon, () => Note("earlier")));
            await ExpectAsync([.. Enumerable.Repeat("earlier", 500)]);
        }
    }

    [Theory]
    [MemberData(nameof(Schedulers))]
    public async Task A_cancelled_job_stops_repeating(Type type)
    {
        var scheduler = Start(type);
        using var cancelable = new Cancelable(scheduler);

        scheduler.ScheduleRepeatedly(Soon, Soon, RunAndCancel, cancelable);

        await ExpectAsync("run", "end");

        void RunAndCancel()
        {
            Note("run");
            cancelable.Cancel();
            scheduler.ScheduleOnce(5 * Soon, () => Note("end"));
        }
    }

    [Theory]
    [MemberData(nameof(Schedulers))]
    public async Task A_failing_job_does_not_stop_the_others(Type type)
    {
        var scheduler = Start(type);

        scheduler.ScheduleOnce(Soon, () => throw new InvalidOperationException());
        scheduler.ScheduleOnce(2 * Soon, () => Note("next"));

        await ExpectAsync("next");
    }

    [Theory]
    [MemberData(nameof(Schedulers))]
    public async Task Stopping_runs_the_remaining_jobs_and_refuses_new_ones(Type type)
    {
        var scheduler = Start(type);
        scheduler.ScheduleOnceCancelable(Never, () => Note("cancelled")).Cancel();
        scheduler.ScheduleOnce(Never, () => Note("remaining"));

        Dispose();

        await ExpectAsync("remaining");
        Assert.Throws<SchedulerException>(() => scheduler.ScheduleOnce(Soon, () => Note("late")));
    }

    [Fact]
    public void A_tick_of_zero_is_refused_by_name()
    {
        var config = ConfigurationFactory.ParseString("akka.scheduler.tick-duration = 0ms");

        var refusal = Assert.Throws<ConfigurationException>(() => new SleepingScheduler(config, NoLogger.Instance));

        Assert.Contains("akka.scheduler.tick-duration", refusal.Message);
    }

    private IAdvancedScheduler Start(Type type)
    {
        var config = ConfigurationFactory.ParseString("akka.scheduler.shutdown-timeout = 60s").WithFallback(ConfigurationFactory.Default());
        _scheduler = (IDisposable)Activator.CreateInstance(type, config, NoLogger.Instance)!;
        return (IAdvancedScheduler)_scheduler;
    }

    private void Note(string notification) => _events.Writer.TryWrite(notification);

    private async Task ExpectAsync(params string[] expected)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        foreach (var next in expected)
            Assert.Equal(next, await _events.Reader.ReadAsync(timeout.Token));
    }
}
