namespace HyperToken.Actors;

/// <summary>
/// Holds the publish calls of a cluster node until it has joined, because no other node would get their messages. It is open in any other
/// peer. Thread-safe.
/// </summary>
/// <param name="limit">How long a call waits.</param>
internal sealed class JoinGate(TimeSpan limit)
{
    private const int MaxWaiting = 1 << 16;

    private readonly Lock _lock = new();
    private readonly LinkedList<Action> _waiting = [];
    private volatile bool _isOpen = true;

    public bool IsOpen => _isOpen;

    public int WaitingCount => _waiting.Count;

    /// <summary>Holds all calls until a task ends, and then lets them pass in their order.</summary>
    public async Task CloseUntilAsync(Task joined)
    {
        _isOpen = false;
        await joined.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            // A call runs the application's validator, which may add further calls.
            while (_waiting.First?.Value is { } pass)
            {
                _waiting.RemoveFirst();
                pass();
            }

            _isOpen = true;
        }
    }

    /// <summary>Makes a call once the gate is open, and returns its result. The call must neither block nor throw.</summary>
    /// <exception cref="PeerBusyException">The call was not made.</exception>
    public async Task<T> PassAsync<T>(Func<T> call, CancellationToken stop = default)
    {
        var passed = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        var place = new LinkedListNode<Action>(() => passed.SetResult(call()));
        if (!TryEnqueue(place))
            return call();

        await ((Task)passed.Task).WaitAsync(limit, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!TryWithdraw(place))
            return await passed.Task.ConfigureAwait(false);

        stop.ThrowIfCancellationRequested();
        throw NotJoined();
    }

    private static PeerBusyException NotJoined() => new(
        "This node has not joined its cluster, so no other node would get the message. It was not published. "
        + "Check that the nodes in akka.cluster.seed-nodes run.");

    private bool TryEnqueue(LinkedListNode<Action> place)
    {
        lock (_lock)
        {
            if (_isOpen)
                return false;
            if (_waiting.Count >= MaxWaiting)
                throw NotJoined();

            _waiting.AddLast(place);
            return true;
        }
    }

    private bool TryWithdraw(LinkedListNode<Action> place)
    {
        lock (_lock)
        {
            if (_isOpen)
                return false;

            _waiting.Remove(place);
            return true;
        }
    }
}
