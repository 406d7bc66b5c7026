using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Lets direct messages wait their turn for each contact, this peer's own and those that it forwards. A link cannot drop them as it drops
/// broadcasts, so it would have to close if they came faster than it sends.
/// </summary>
internal sealed class HopWindows(PeerSettings settings)
{
    /// <summary>A link does not say when its queue has room again.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly Dictionary<PeerId, HopWindow> _windows = [];
    private readonly List<HopWindow> _withWaiting = [];
    private long _ownWaitingBytes;

    /// <summary>The time at which <see cref="TakeReady"/> has to be called next.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>The number of this peer's messages that wait, and were sent to nobody yet.</summary>
    public int OwnWaiting { get; private set; }

    private bool IsFull => OwnWaiting >= settings.Calls.MaxWaiting || _ownWaitingBytes >= settings.Broadcast.Repair.MaxBytes;

    /// <summary>Returns whether a message may be sent to a contact now, and then counts it as in flight. It overtakes none.</summary>
    public bool TryEnter(Route route, Contact to, Turn turn)
    {
        if (!_windows.TryGetValue(to.Id, out var window))
        {
            window = new HopWindow(to.Id, turn.Now);
            _windows.Add(to.Id, window);
        }

        if (window.Waiting.Count > 0 || !window.HasRoomFor(route, turn.Neighbours))
            return false;

        Enter(route, window, turn.Now);
        return true;
    }

    /// <summary>Queues a message that <see cref="TryEnter"/> has not let in. Returns false if too many of this peer's own wait.</summary>
    public bool TryQueue(Route route, Contact to, Instant now)
    {
        var window = _windows[to.Id];
        if (route is { From: null, WasSent: false, WaitsIn: null })
        {
            if (IsFull)
            {
                RemoveIfIdle(window);
                return false;
            }

            OwnWaiting++;
            _ownWaitingBytes += route.Length;
            route.WaitsIn = window;
        }

        if (window.Waiting.Count == 0)
            _withWaiting.Add(window);

        window.Waiting.Enqueue((route, to));
        NextDeadline = Instant.Min(NextDeadline, now + PollInterval);
        return true;
    }

    /// <summary>Returns a message whose turn has come, and counts it as in flight. Returns null if there is none.</summary>
    public (Route Route, Contact To)? TakeReady(Turn turn)
    {
        for (var index = _withWaiting.Count - 1; index >= 0; index--)
        {
            var window = _withWaiting[index];
            var ready = TakeFirstOf(window, turn);
            if (window.Waiting.Count == 0)
            {
                _withWaiting.RemoveAt(index);
                RemoveIfIdle(window);
            }

            if (ready is not null)
                return ready;
        }

        NextDeadline = _withWaiting.Count == 0 ? Instant.Never : turn.Now + PollInterval;
        return null;
    }

    /// <summary>Records that a contact has reported an outcome, even for a message that has timed out.</summary>
    public void OnHeard(in PeerId contact, Instant now) => _windows.GetValueOrDefault(contact)?.ProgressAt = now;

    /// <summary>Frees the place of a message at one contact.</summary>
    /// <param name="route">The message.</param>
    /// <param name="contact">The contact.</param>
    /// <param name="measuredAt">The current time if the message's delay says something about the line, otherwise null.</param>
    public void Leave(Route route, PeerId contact, Instant? measuredAt)
    {
        if (route.InFlight.FindIndex(copy => copy.Window.Contact == contact) is not (>= 0 and var index))
            return;

        var (window, sentAt) = route.InFlight[index];
        route.InFlight.RemoveAt(index);
        if (measuredAt is { } now)
            window.Measure(sentAt, now);

        window.Remove(route);
        RemoveIfIdle(window);
    }

    /// <summary>Frees all places of a message that has ended.</summary>
    /// <param name="route">The message.</param>
    /// <param name="timedOutAt">The current time if the message has timed out, which shrinks the windows.</param>
    public void Forget(Route route, Instant? timedOutAt)
    {
        EndOwnWait(route);
        while (route.InFlight is [.., var (window, _)])
            Leave(route, window.Contact, timedOutAt);
    }

    private (Route Route, Contact To)? TakeFirstOf(HopWindow window, Turn turn)
    {
        while (window.Waiting.TryPeek(out var next))
        {
            var isWanted = !next.Route.HasEnded && next.Route.Unanswered.Contains(window.Contact);
            if (isWanted && !window.HasRoomFor(next.Route, turn.Neighbours))
                return null;

            window.Waiting.Dequeue();
            if (isWanted)
            {
                Enter(next.Route, window, turn.Now);
                return next;
            }
        }

        return null;
    }

    private void Enter(Route route, HopWindow window, Instant now)
    {
        window.Add(route);
        route.InFlight.Add((window, now));
        EndOwnWait(route);
    }

    private void EndOwnWait(Route route)
    {
        if (route.WaitsIn is null)
            return;

        route.WaitsIn = null;
        OwnWaiting--;
        _ownWaitingBytes -= route.Length;
    }

    private void RemoveIfIdle(HopWindow window)
    {
        if (window.IsIdle)
            _windows.Remove(window.Contact);
    }
}
