using System.Collections.Concurrent;
using System.Diagnostics;
using HyperToken.Overlay.Broadcast;
using HyperToken.Runtime;

namespace HyperToken.Node.Up.Broadcasts;

/// <summary>
/// Tracks all broadcasts in flight among the peers of the process. A broadcast is "reported" once it has reached all peers or timed out.
/// The tracker retains each for about a minute, capacity permitting, to detect duplicate deliveries.
/// </summary>
internal sealed class BroadcastTracker
{
    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(1);
    private readonly ConcurrentDictionary<MessageId, TrackedBroadcast> _broadcasts = new();
    private readonly ConcurrentQueue<(MessageId Id, TrackedBroadcast Broadcast)> _inOrder = new();
    private readonly ConcurrentDictionary<int, int> _publishing = new();
    private readonly List<int> _killed = [];
    private readonly Lock _evictionLock = new();
    private readonly int _maxDeliveries;
    private long _duplicateDeliveries;
    private int _peerCount;

    /// <param name="maxDeliveries">The capacity, as broadcasts × peers. Broadcasts in flight may exceed it.</param>
    public BroadcastTracker(int maxDeliveries = 4_000_000) => _maxDeliveries = maxDeliveries;

    /// <summary>How often an application received a message that it already had.</summary>
    public long DuplicateDeliveries => Interlocked.Read(ref _duplicateDeliveries);

    public int KilledCount
    {
        get
        {
            lock (_killed)
                return _killed.Count;
        }
    }

    /// <summary>Creates the observer through which a new peer notifies this tracker.</summary>
    /// <param name="index">The peer's zero-based index, in start order.</param>
    public IPeerObserver CreateObserver(int index)
    {
        _peerCount = Math.Max(_peerCount, index + 1);
        return new PeerProbe(this, index);
    }

    public TrackedBroadcast? Find(MessageId id) => _broadcasts.GetValueOrDefault(id);

    /// <summary>Finds a broadcast, or adds it: its first frame is sent before the publisher knows its id.</summary>
    public TrackedBroadcast FindOrAdd(MessageId id)
    {
        if (_broadcasts.TryGetValue(id, out var known))
            return known;

        var broadcast = new TrackedBroadcast(_peerCount);
        if (!_broadcasts.TryAdd(id, broadcast))
            return _broadcasts.GetValueOrDefault(id, broadcast);

        _inOrder.Enqueue((id, broadcast));

        // Nobody reports the broadcasts of status requests.
        EvictOldest();
        return broadcast;
    }

    /// <summary>Records that a peer's application received a broadcast, and counts duplicates.</summary>
    public void OnDelivered(MessageId id, int index)
    {
        var isDuplicate = Find(id)?.RecordDelivery(index) == true;
        if (isDuplicate)
            Interlocked.Increment(ref _duplicateDeliveries);
    }

    /// <summary>Counts a broadcast of this peer as in flight, until <see cref="OnPublishEnded"/>.</summary>
    public void OnPublishStarted(int index) => _publishing.AddOrUpdate(index, 1, static (_, count) => count + 1);

    /// <summary>Stops counting a broadcast of this peer as in flight: it has been reported, or publishing failed.</summary>
    public void OnPublishEnded(int index) => _publishing.AddOrUpdate(index, 0, static (_, count) => count - 1);

    /// <summary>Whether this peer has published a broadcast that is not reported yet.</summary>
    public bool IsPublishing(int index) => _publishing.GetValueOrDefault(index) > 0;

    /// <summary>Records killed peers, which are not expected to receive any further broadcast.</summary>
    public void OnKilled(IEnumerable<int> indices)
    {
        int[] killed = [.. indices];
        lock (_killed)
            _killed.AddRange(killed);

        foreach (var broadcast in _broadcasts.Values)
            broadcast.OnKilled(killed);
    }

    /// <summary>Records which peers should receive a broadcast that has just been published.</summary>
    /// <param name="id">Its id.</param>
    /// <param name="startedAt">When the publisher's call was made.</param>
    /// <param name="publisher">The publisher's index.</param>
    /// <param name="live">The peers or members that were live then, including the publisher, by index.</param>
    /// <param name="killedBefore">How many peers had been killed by then.</param>
    public TrackedBroadcast OnPublished(MessageId id, long startedAt, int publisher, IReadOnlyList<UpPeer> live, int killedBefore)
    {
        var broadcast = FindOrAdd(id);
        broadcast.ExpectOnly(live.Select(peer => peer.Index), publisher);
        int[] killed;
        lock (_killed)
            killed = [.. _killed.Skip(killedBefore)];

        broadcast.OnKilled(killed);
        broadcast.OnPublished(startedAt, live.Count - 1);
        return broadcast;
    }

    /// <summary>Marks a broadcast as reported, and evicts the oldest broadcasts if they have expired or exceed the capacity.</summary>
    public void OnReported(TrackedBroadcast broadcast)
    {
        broadcast.IsReported = true;
        EvictOldest();
    }

    private void EvictOldest()
    {
        lock (_evictionLock)
        {
            while (_inOrder.TryPeek(out var oldest) && ShouldEvict(oldest.Broadcast))
            {
                _inOrder.TryDequeue(out _);
                _broadcasts.TryRemove(oldest.Id, out _);
            }
        }
    }

    private bool ShouldEvict(TrackedBroadcast broadcast) =>
        Stopwatch.GetElapsedTime(broadcast.CreatedAt) > Retention
        || (broadcast.IsReported && (long)_inOrder.Count * _peerCount > _maxDeliveries);
}
