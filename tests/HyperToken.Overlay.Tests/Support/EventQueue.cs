using HyperToken.Simulation.Engine;

namespace HyperToken.Overlay.Tests.Support;

/// <summary>
/// Takes single events from the simulator's calendar. All have the same receiver, so they are sorted by time and then by sequence.
/// </summary>
internal sealed class EventQueue
{
    private const long WindowMicros = 1000;
    private readonly ChunkPool _pool = new();
    private readonly WindowSorter _order = new();
    private readonly EventCalendar _calendar;
    private long _window;
    private int _taken;
    private uint _sequence;

    public EventQueue() => _calendar = new EventCalendar(_pool);

    public void Add(Instant time, Action action) =>
        _calendar.Add(time.Micros / WindowMicros, new SimulatedEvent(time, Receiver: 0, SimulatedEvent.Simulator, _sequence++, action));

    public (Instant Time, Action Action)? Take(Instant until)
    {
        // Unlike simulated peers, tests add events to the window in progress. These sort behind the ones that were taken.
        Collect();
        while (_taken == _order.Count && _window < until.Micros / WindowMicros)
        {
            _order.Release(_pool);
            _taken = 0;
            _window++;
            Collect();
        }

        if (_taken == _order.Count || _order[_taken].Time > until)
            return null;

        var next = _order[_taken++];
        return (next.Time, (Action)next.Content!);
    }

    private void Collect()
    {
        var before = _order.Chunks.Count;
        _calendar.Take(_window, _order.Chunks);
        if (_order.Chunks.Count > before)
            _order.Sort(_window * WindowMicros);
    }
}
