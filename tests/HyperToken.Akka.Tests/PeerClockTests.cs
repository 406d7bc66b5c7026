using Akka.Actor;
using HyperToken.Common;
using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Topics;
using HyperToken.Overlay;
using HyperToken.Tests.Shared;

namespace HyperToken.Tests;

public sealed class PeerClockTests : LiveTestKit
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private readonly PeerClock _clock = new();

    [LinuxFact]
    public async Task A_lease_should_end_during_a_sleep()
    {
        var lease = new MemberLease(new TopicNode(default, session: null), 1, member: default) { Until = _clock.Now + Hour };
        var attempt = new Attempt(new Job { Lease = lease }, _clock.Now);
        Assert.False(attempt.MayBeRepeatedAt(_clock.Now));

        await SleepAsync(2 * Hour);

        Assert.True(attempt.MayBeRepeatedAt(_clock.Now));
    }

    [LinuxFact]
    public async Task A_deadline_that_has_passed_during_a_sleep_should_not_wait_for_its_timer()
    {
        var deadline = _clock.Now + Hour;
        var actor = Sys.ActorOf(Props.Create(() => new Waiter(_clock, TestActor)));
        await actor.Ask<bool>(deadline, WaitTimeout);

        await SleepAsync(2 * Hour);
        await actor.Ask<bool>(deadline, WaitTimeout);

        await ExpectMsgAsync<Tick>();
    }

    private Task SleepAsync(TimeSpan length)
    {
        _clock.BootTime = () => BootClock.Read() + length;
        return AwaitConditionAsync(() => Task.FromResult(_clock.Now - Instant.Zero > length * 0.9), WaitTimeout);
    }

    private sealed class Waiter(PeerClock clock, IActorRef listener) : UntypedActor, IWithTimers
    {
        private DeadlineTimer? _timer;

        public ITimerScheduler Timers { get; set; } = null!;

        protected override void OnReceive(object message)
        {
            if (message is not Instant deadline)
            {
                listener.Tell(message);
                return;
            }

            (_timer ??= new DeadlineTimer(Timers, clock)).Arm(deadline);
            Sender.Tell(true);
        }
    }
}
