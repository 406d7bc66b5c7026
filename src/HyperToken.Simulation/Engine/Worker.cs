using HyperToken.Overlay;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Peers;

namespace HyperToken.Simulation.Engine;

/// <summary>Processes the events of its share of the peers, one window (a time step of the <see cref="EventLoop"/>) at a time.</summary>
internal sealed class Worker
{
    private readonly ChunkPool _pool = new();
    private readonly WindowSorter _sorter = new();
    private readonly EventCalendar[] _toWorkers;
    private readonly SimulatedPeer[] _peers;
    private readonly long _windowMicros;
    private long _window = -1;

    /// <summary>Creates a worker.</summary>
    /// <param name="workerCount">The number of workers.</param>
    /// <param name="peers">All peers of the simulation, by index. This worker touches only its own.</param>
    /// <param name="windowMicros">The length of a window, which must not exceed the lowest latency of a frame.</param>
    public Worker(int workerCount, SimulatedPeer[] peers, long windowMicros)
    {
        _peers = peers;
        _windowMicros = windowMicros;
        _toWorkers = new EventCalendar[workerCount];
        for (var i = 0; i < workerCount; i++)
            _toWorkers[i] = new EventCalendar(_pool);
    }

    /// <summary>The time of the current event.</summary>
    public Instant Now { get; set; }

    /// <summary>The number of events and timers processed.</summary>
    public long Events { get; private set; }

    /// <summary>The number of broadcast frames in flight, as counted by this worker: sent by its peers minus received by them.</summary>
    public long FramesInFlight { get; private set; }

    /// <summary>Working memory for the worker's peers. They share it, because only one of them runs at a time.</summary>
    public PeerScratch Scratch { get; } = new();

    /// <summary>The broadcast traffic of the worker's peers.</summary>
    public Measures.Traffic Traffic { get; } = new();

    /// <summary>Schedules an event for a peer of any worker.</summary>
    public void Post(in SimulatedEvent item)
    {
        var window = item.Time.Micros / _windowMicros;
        if (window <= _window)
            throw new InvalidOperationException($"An event at {item.Time.Micros} µs is too late, because window {_window} is in progress.");

        _toWorkers[item.Receiver % _toWorkers.Length].Add(window, item);
    }

    /// <summary>Whether a time is later than the window in progress, so that an event can still be scheduled for it.</summary>
    public bool IsAfterWindow(Instant time) => time.Micros / _windowMicros > _window;

    /// <summary>
    /// Returns all events from this worker's peers that have not been processed. Call this only while the workers are paused.
    /// </summary>
    public IEnumerable<SimulatedEvent> Pending() => _toWorkers.SelectMany(calendar => calendar.Pending());

    /// <summary>Wakes one of this worker's peers at a time.</summary>
    public void Wake(int peer, Instant at) =>
        Post(new SimulatedEvent(at, Receiver: peer, Sender: peer, Sequence: 0, Content: null));

    /// <summary>Counts a frame as sent (+1) or arrived (-1). Only payload and control frames of broadcasts count.</summary>
    public void CountInFlight(Frame frame, int change)
    {
        if (Measures.FramePurposes.BelongsToBroadcast(frame.Kind))
            FramesInFlight += change;
    }

    /// <summary>Collects the events of a window from all workers. Call this only while the workers are paused.</summary>
    public void Prepare(long window, ReadOnlySpan<Worker> workers, int self)
    {
        _window = window;
        foreach (var from in workers)
            from._toWorkers[self].Take(window, _sorter.Chunks);
    }

    /// <summary>Processes the prepared window.</summary>
    public void Process()
    {
        var start = _window * _windowMicros;
        var end = new Instant(start + _windowMicros);
        _sorter.Sort(start);
        for (var first = 0; first < _sorter.Count;)
        {
            var peer = _peers[_sorter[first].Receiver];
            for (; first < _sorter.Count && _sorter[first].Receiver == peer.Index; first++)
                Dispatch(peer, _sorter[first]);

            RunTimers(peer, end);
            peer.ScheduleTimer(end);
        }

        _sorter.Release(_pool);
    }

    private void Dispatch(SimulatedPeer peer, in SimulatedEvent item)
    {
        // Run the timers that are due before this event.
        RunTimers(peer, item.Time);

        // An event without content only wakes the peer for its timers.
        if (item.Content is null)
            return;

        Now = item.Time;
        if (peer.TryProcess(item))
            Events++;
    }

    private void RunTimers(SimulatedPeer peer, Instant before)
    {
        while (peer.NextDeadline < before)
        {
            Now = peer.NextDeadline;
            peer.Advance(Now);
            Events++;
        }
    }
}
