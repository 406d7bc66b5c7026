using System.Diagnostics;

namespace HyperToken.Node.Up.Broadcasts;

/// <summary>
/// Thread-safe counters for one broadcast. The number of frames in flight is exact: a peer counts the frames that it forwards before it
/// counts the frame that it received. Once a frame was sent, the number therefore reaches zero only when the broadcast has terminated
/// (Dijkstra and Scholten 1980). The publisher counts as one frame in flight until its call returns.
/// </summary>
internal sealed class TrackedBroadcast
{
    private const int NotPublished = -1;
    private const long NotExpected = -1;
    private const long Publisher = -2;
    private readonly TaskCompletionSource _allDelivered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _quiet = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>For each peer's index: the time of delivery, 0 before that, or the marker <c>NotExpected</c> or <c>Publisher</c>.</summary>
    private readonly long[] _deliveredAt;

    private long _publishedAt;
    private long _received;
    private long _inFlight = 1;
    private int _expected = NotPublished;
    private int _delivered;
    private int _killed;
    private volatile bool _hasSentFrame;

    /// <param name="startedPeerCount">How many peers have been started; later ones are not expected to receive it.</param>
    public TrackedBroadcast(int startedPeerCount) => _deliveredAt = new long[startedPeerCount];

    /// <summary>When the tracker first saw the broadcast.</summary>
    public long CreatedAt { get; } = Stopwatch.GetTimestamp();

    public int Delivered => Volatile.Read(ref _delivered);

    /// <summary>
    /// How many peers should receive it: those that were live when it was published, except those killed before they received it.
    /// </summary>
    public int Expected => Volatile.Read(ref _expected) - Volatile.Read(ref _killed);

    public long PayloadsReceived => Volatile.Read(ref _received);

    public bool IsReported { get; set; }

    /// <summary>Completes when every expected peer has received the broadcast.</summary>
    public Task AllDelivered => _allDelivered.Task;

    /// <summary>Completes when no frame of the broadcast is in flight.</summary>
    public Task Quiet => _quiet.Task;

    /// <summary>Records that the publisher's call has returned, and sets the number of expected receivers.</summary>
    /// <param name="startedAt">When the call was made.</param>
    /// <param name="expected">How many peers should receive the broadcast.</param>
    public void OnPublished(long startedAt, int expected)
    {
        _publishedAt = startedAt;
        Interlocked.Exchange(ref _expected, expected);
        CompleteIfAllDelivered();
        DecrementInFlight();
    }

    /// <summary>
    /// Excludes the publisher from the expected receivers, and all peers that were started later or are outside the channel. Call this
    /// before <see cref="OnPublished"/>.
    /// </summary>
    /// <param name="live">The indices of the receivers and the publisher, ascending.</param>
    /// <param name="publisher">The publisher's index.</param>
    public void ExpectOnly(IEnumerable<int> live, int publisher)
    {
        Exclude(publisher, marker: Publisher);
        var index = 0;
        foreach (var next in live.Append(_deliveredAt.Length))
        {
            for (; index < next; index++)
                Exclude(index, marker: NotExpected);

            index = next + 1;
        }
    }

    /// <returns>True for a duplicate delivery, which must never happen. A delivery to the publisher counts as one.</returns>
    public bool RecordDelivery(int index)
    {
        if (index >= _deliveredAt.Length)
            return false;

        var before = Interlocked.CompareExchange(ref _deliveredAt[index], Stopwatch.GetTimestamp(), 0);
        if (before != 0)
            return before != NotExpected;

        Interlocked.Increment(ref _delivered);
        CompleteIfAllDelivered();
        return false;
    }

    /// <summary>Records peers that were killed after the broadcast was published.</summary>
    public void OnKilled(IEnumerable<int> indices)
    {
        foreach (var index in indices)
        {
            if (index < _deliveredAt.Length && Interlocked.CompareExchange(ref _deliveredAt[index], NotExpected, 0) == 0)
                Interlocked.Increment(ref _killed);
        }

        CompleteIfAllDelivered();
    }

    public void OnSent()
    {
        Interlocked.Increment(ref _inFlight);
        _hasSentFrame = true;
    }

    public void OnReceived()
    {
        Interlocked.Increment(ref _received);
        DecrementInFlight();
    }

    public void OnLost() => DecrementInFlight();

    /// <summary>Milliseconds from the publisher's call to each delivery, ascending.</summary>
    public double[] LatenciesMs()
    {
        var latencies = _deliveredAt.Where(at => at > 0)
            .Select(at => Stopwatch.GetElapsedTime(_publishedAt, at).TotalMilliseconds)
            .ToArray();
        Array.Sort(latencies);
        return latencies;
    }

    private void Exclude(int index, long marker)
    {
        // A delivery or a kill may have been counted already.
        var before = index < _deliveredAt.Length ? Interlocked.Exchange(ref _deliveredAt[index], marker) : 0;
        if (before > 0)
            Interlocked.Decrement(ref _delivered);
        else if (before == NotExpected)
            Interlocked.Decrement(ref _killed);
    }

    private void CompleteIfAllDelivered()
    {
        if (Volatile.Read(ref _expected) != NotPublished && Delivered >= Expected)
            _allDelivered.TrySetResult();
    }

    private void DecrementInFlight()
    {
        // Zero counts only after a frame was sent: the publisher's call may return while the message still waits in its pack.
        if (Interlocked.Decrement(ref _inFlight) == 0 && (_hasSentFrame || Expected == 0))
            _quiet.TrySetResult();
    }
}
