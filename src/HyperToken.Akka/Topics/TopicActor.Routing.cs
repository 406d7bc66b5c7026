using Akka.Actor;
using HyperToken.Overlay;

namespace HyperToken.Topics;

/// <content>The turns of the router.</content>
internal sealed partial class TopicActor
{
    /// <summary>The most objects to route in one turn, and the most broadcasts that may wait for the peer before more are added.</summary>
    private const int MaxBatch = 1024;

    /// <summary>A node that is in no cluster by then publishes alone, as it does with broadcasts.</summary>
    private static readonly TimeSpan JoinLimit = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WaitInterval = TimeSpan.FromMilliseconds(20);

    private Instant _lookAt;
    private Instant _startedAt = Instant.Never;
    private bool _isWoken;

    private bool KnowsListeners => Router.IsReady || Now >= _startedAt + JoinLimit;

    private bool HasRoom => Router.HasRoom && _host.Peer.Memory.Publications.Count < MaxBatch;

    /// <summary>Has the router advance after the messages that are in the mailbox, so that their results share packets.</summary>
    private void Wake()
    {
        if (!Router.IsStarted || _isWoken)
            return;

        _isWoken = true;
        Self.Tell(new Woken(Math.Min(_host.Queue.Count, MaxBatch)), ActorRefs.NoSender);
    }

    private void Advance(Woken woken)
    {
        (_isWoken, _startedAt) = (false, Instant.Min(_startedAt, Now));
        if (Now >= _lookAt)
        {
            _host.LookAround();
            _lookAt = Now + (KnowsListeners ? LookInterval : WaitInterval);
        }

        for (var left = woken.Publications; left > 0 && HasRoom && _host.Queue.TryTake(Self, out var next); left--)
            ((RoutedPublication)next).Send(_host);

        Router.Advance();
        if (_host.Queue.IsPaused && KnowsListeners)
            _host.Queue.Pause(false);

        var hasEndedWaits = EndWaits();
        var isHeldBack = _host.Queue.IsPaused || !HasRoom;
        _host.Queue.SetHeldBack(!HasRoom);
        if (hasEndedWaits || (!isHeldBack && !_host.Queue.TrySleep(Self)))
            Wake();

        _timer.Arm(Instant.EarliestOf(Router.NextDeadline, _lookAt, isHeldBack || _host.Waits.Count > 0 ? Now + WaitInterval : Instant.Never));
    }

    /// <summary>Does something as soon as a condition holds, or at a deadline.</summary>
    private void When(Func<bool> isMet, Instant deadline, Action then)
    {
        if (isMet() || Now >= deadline)
            then();
        else
            _host.Waits.Add((isMet, deadline, then));
    }

    private bool EndWaits()
    {
        if (_host.Waits.Count == 0)
            return false;

        var ended = _host.Waits.FindAll(wait => Now >= wait.Deadline || wait.IsMet());
        _host.Waits.RemoveAll(ended.Contains);
        ended.ForEach(wait => wait.Then());
        return ended.Count > 0;
    }

    /// <param name="Publications">
    /// How many objects waited when this was sent. Later ones may belong after a request that is still in the mailbox, such as the
    /// subscription of their own publisher.
    /// </param>
    private sealed record Woken(int Publications) : IInput;
}
