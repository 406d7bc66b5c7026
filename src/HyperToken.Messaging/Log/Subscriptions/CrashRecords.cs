using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Status;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Records one subscription's single runs in its cursor, each as the failure that a crash would be. The subscriptions of a log take turns,
/// so that a crash in one does not count against a message of another.
/// </summary>
internal sealed class CrashRecords(LogContext context)
{
    /// <summary>A long job of another subscription must not stop this one.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    private readonly List<(Delivery Delivery, Failure IfCrashed, Instant Since)> _waiting = [];
    private readonly List<Delivery> _recorded = [];
    private readonly List<Delivery> _unsaved = [];
    private bool _hasHadTurn;

    /// <summary>Grows with each change that the cursor must hold before a <see cref="SingleRun"/> begins.</summary>
    public long Version { get; set; }

    private List<CrashRecords> Turns => context.SingleRunTurns;

    public void Begin(Delivery delivery, bool isLastAttempt)
    {
        var crash = Outcome.OfCrash(isLastAttempt, delivery.Failure?.Crashes ?? 0);
        _waiting.Add((delivery, delivery.FailureAfter(crash, Instant.Zero), context.Now));
    }

    public void End(Delivery delivery)
    {
        for (var i = _waiting.Count - 1; i >= 0; i--)
        {
            if (_waiting[i].Delivery == delivery)
                _waiting.RemoveAt(i);
        }

        _unsaved.Remove(delivery);
        if (_recorded.Remove(delivery))
        {
            delivery.FailureIfCrashed = null;
            Version++;
        }
    }

    /// <summary>Ends all records, and returns the runs that may begin without one.</summary>
    public Delivery[] Clear()
    {
        Delivery[] pending = [.. _unsaved, .. _waiting.Select(each => each.Delivery)];
        Array.ForEach([.. pending, .. _recorded], End);
        EndTurn();
        return pending;
    }

    /// <summary>Records the next run if its turn has come. Returns the runs that may begin, because the saved cursor names them.</summary>
    public Delivery[] Advance(long savedVersion)
    {
        var keepsTurn = _waiting.Count > 0 && (!_hasHadTurn || Turns.Count == 1);
        if (_recorded.Count == 0 && savedVersion == Version && !keepsTurn)
            EndTurn();
        if (_waiting is [var (delivery, ifCrashed, since), ..] && (TryTakeTurn() || context.IsDueElseSchedule(since + MaxWait)))
        {
            _waiting.RemoveAt(0);
            _recorded.Add(delivery);
            _unsaved.Add(delivery);
            delivery.FailureIfCrashed = ifCrashed;
            Version++;
            _hasHadTurn = true;
        }

        if (savedVersion != Version || _unsaved.Count == 0)
            return [];

        Delivery[] saved = [.. _unsaved];
        _unsaved.Clear();
        return saved;
    }

    private bool TryTakeTurn()
    {
        if (!Turns.Contains(this))
            Turns.Add(this);

        return Turns[0] == this && _recorded.Count == 0 && (!_hasHadTurn || Turns.Count == 1);
    }

    private void EndTurn()
    {
        _hasHadTurn = false;
        if (Turns.Remove(this) && Turns.Count > 0)
            context.WakeAt(context.Now);
    }
}
