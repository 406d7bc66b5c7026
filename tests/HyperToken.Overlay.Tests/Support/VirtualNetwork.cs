using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Tests.Support;

/// <summary>
/// A network in virtual time. The simulator's calendar keeps and orders the events. They run one at a time in the caller's thread,
/// so a test can stop after any of them.
/// </summary>
internal sealed partial class VirtualNetwork(PeerSettings? settings = null, ulong seed = 1)
{
    private static readonly TimeSpan RunTimeout = TimeSpan.FromHours(2);
    private readonly EventQueue _events = new();
    private Instant _freeAt;
    private Instant _pollAt;

    /// <summary>
    /// A member that schedules no timers, because tests call it directly. The network reads its deadline before each step.
    /// </summary>
    public interface IPolled
    {
        Instant NextDeadline { get; }

        void Advance();
    }

    public Instant Now { get; private set; }

    public ulong Seed { get; } = seed;

    public RandomSource Random { get; } = new(seed);

    public List<IPolled> Polled { get; } = [];

    /// <summary>If set, deadlines are read only at this interval, which is much faster with many members.</summary>
    public TimeSpan TimerResolution { get; set; }

    /// <summary>The longest time that a message takes. Each takes a random multiple of <see cref="LatencyStep"/>.</summary>
    public TimeSpan Latency { get; set; } = TimeSpan.FromMilliseconds(9);

    public TimeSpan LatencyStep { get; init; } = TimeSpan.FromMilliseconds(1);

    /// <summary>The percentage of frames that are lost.</summary>
    public int LossPercent { get; set; }

    /// <summary>
    /// The time that the machine needs for each frame or timer. All peers share one machine, so a peer may have to wait for
    /// others. Zero means that nothing takes any time.
    /// </summary>
    public TimeSpan Cost { get; set; }

    /// <summary>Whether two peers can exchange frames. All other frames are lost.</summary>
    public Func<VirtualNode, VirtualNode, bool> CanReach { get; set; } = static (_, _) => true;

    /// <summary>The time that new work has to wait.</summary>
    public TimeSpan Backlog => _freeAt > Now ? _freeAt - Now : TimeSpan.Zero;

    /// <summary>Runs an action after all earlier work of the machine.</summary>
    public void Work(Action action)
    {
        if (Cost == TimeSpan.Zero)
        {
            action();
            return;
        }

        _freeAt = (_freeAt > Now ? _freeAt : Now) + Cost;
        After(_freeAt - Now, action);
    }

    /// <summary>Draws whether the next message is lost.</summary>
    public bool Loses() => Random.Next(100) < LossPercent;

    /// <summary>Draws the time that a message takes.</summary>
    public TimeSpan Delay() => LatencyStep * (1 + Random.Next((int)(Latency / LatencyStep)));

    /// <summary>Lets a message arrive after its delay, once the machine has time for it.</summary>
    public void Carry(Action arrive) => After(Delay(), () => Work(arrive));

    /// <summary>Schedules an action. Actions for the same time run in the order of these calls, and before a polled deadline.</summary>
    public void After(TimeSpan delay, Action action) => _events.Add(Now + delay, action);

    public void RunFor(TimeSpan span)
    {
        var end = Now + span;
        while (TryStep(end))
        {
        }

        Now = end;
    }

    public void RunUntil(Func<bool> condition)
    {
        var end = Now + RunTimeout;
        while (!condition())
            Assert.True(TryStep(end), "The condition did not hold within two hours of virtual time.");
    }

    /// <summary>
    /// Runs until an expensive condition holds. It is checked every five virtual seconds. Returns the time that this took.
    /// </summary>
    public TimeSpan RunUntilSettled(Func<bool> condition)
    {
        var began = Now;
        while (!condition())
        {
            Assert.True(Now - began < TimeSpan.FromHours(1), "The condition did not hold within an hour of virtual time.");
            RunFor(TimeSpan.FromSeconds(5));
        }

        return Now - began;
    }

    /// <summary>Runs the next event or deadline, unless it comes after <paramref name="end"/>.</summary>
    public bool TryStep(Instant end)
    {
        var deadline = Polled.Count == 0 ? Instant.Never
            : TimerResolution > TimeSpan.Zero ? _pollAt
            : Polled.Min(member => member.NextDeadline);
        if (deadline < Now)
            deadline = Now;

        if (_events.Take(until: Instant.Min(deadline, end)) is var (time, action))
        {
            Now = time;
            action();
            return true;
        }

        if (deadline > end)
            return false;

        Now = deadline;
        _pollAt = Now + TimerResolution;
        foreach (var member in Polled.Where(each => each.NextDeadline <= Now).Take(_pollAt > Now ? Polled.Count : 1).ToArray())
            member.Advance();

        return true;
    }
}
