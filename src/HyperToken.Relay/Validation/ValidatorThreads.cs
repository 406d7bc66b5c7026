namespace HyperToken.Relay.Validation;

/// <summary>
/// Runs the application's validator outside the thread pool, which serves the sockets of all clients and would starve if calls blocked its
/// threads. A new thread starts whenever all others are busy, and an idle one ends.
/// </summary>
internal sealed class ValidatorThreads : TaskScheduler
{
    private const int MaxThreads = 256;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Each client has one call at a time, and a call that has timed out here is removed. That bounds the list.</summary>
    private readonly LinkedList<Task> _waiting = [];
    private int _threads;
    private int _idleThreads;

    protected override void QueueTask(Task task)
    {
        lock (_waiting)
        {
            _waiting.AddLast(task);
            Monitor.Pulse(_waiting);
            if (_waiting.Count <= _idleThreads || _threads == MaxThreads)
                return;

            new Thread(Work) { IsBackground = true, Name = "Relay validator" }.UnsafeStart();
            _threads++;
        }
    }

    protected override bool TryDequeue(Task task)
    {
        lock (_waiting)
            return _waiting.Remove(task);
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task> GetScheduledTasks()
    {
        lock (_waiting)
            return [.. _waiting];
    }

    private void Work()
    {
        while (TakeOrRetire() is { } task)
            TryExecuteTask(task);
    }

    private Task? TakeOrRetire()
    {
        lock (_waiting)
        {
            var isWoken = true;
            while (_waiting.Count == 0 && isWoken)
            {
                _idleThreads++;
                isWoken = Monitor.Wait(_waiting, IdleTimeout);
                _idleThreads--;
            }

            if (_waiting.First?.Value is not { } task)
            {
                _threads--;
                return null;
            }

            _waiting.RemoveFirst();
            return task;
        }
    }
}
