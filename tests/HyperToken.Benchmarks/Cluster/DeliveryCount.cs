namespace HyperToken.Benchmarks.Cluster;

/// <summary>Counts the nodes that have received each message, and limits the number of messages in flight.</summary>
internal sealed class DeliveryCount
{
    private int[] _missing = [];
    private SemaphoreSlim _capacity = new(0);
    private TaskCompletionSource _all = new();
    private int _pending;

    /// <summary>Resets the counts for a new measurement.</summary>
    /// <param name="messages">The number of messages that will be published.</param>
    /// <param name="nodes">The number of nodes that receive each message.</param>
    /// <param name="inFlight">The maximum number of messages in flight.</param>
    public void Begin(int messages, int nodes, int inFlight)
    {
        _missing = [.. Enumerable.Repeat(nodes, messages)];
        _capacity = new SemaphoreSlim(inFlight);
        _all = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _pending = messages;
    }

    /// <summary>Waits until one more message may be published.</summary>
    public Task<bool> WaitForCapacityAsync(TimeSpan timeout) => _capacity.WaitAsync(timeout);

    /// <summary>Waits until all nodes have received all messages. Returns false after a time-out.</summary>
    public async Task<bool> WaitForAllAsync(TimeSpan timeout) => await Task.WhenAny(_all.Task, Task.Delay(timeout)) == _all.Task;

    public void OnReceived(object message)
    {
        if (Interlocked.Decrement(ref _missing[Payload.NumberOf(message)]) != 0)
            return;

        _capacity.Release();
        if (Interlocked.Decrement(ref _pending) == 0)
            _all.SetResult();
    }
}
