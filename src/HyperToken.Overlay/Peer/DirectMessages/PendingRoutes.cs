using HyperToken.Overlay.Broadcast;

namespace HyperToken.Overlay.Peer;

/// <summary>The direct messages in flight through this peer, with their deadlines and scheduled retries.</summary>
/// <param name="maxRoutes">The maximum number of messages that the caller keeps in flight.</param>
internal sealed class PendingRoutes(int maxRoutes)
{
    private readonly Dictionary<MessageId, Route> _routes = [];

    // All messages have the same time-out and retry delay, so these queues are sorted by time. An entry of the first counts only while
    // its time is the route's Deadline.
    private readonly Queue<(Route Route, Instant At)> _deadlines = [];
    private readonly Queue<Route> _retries = [];

    // An entry counts only while its time is the route's NextTryAt.
    private readonly PriorityQueue<Route, long> _nextTries = new();

    public int Count => _routes.Count;

    /// <summary>The number of messages whose origin is this peer.</summary>
    public int OwnCount { get; private set; }

    /// <summary>The number of deadlines in the queue, including those of ended messages.</summary>
    public int DeadlineCount => _deadlines.Count;

    public Instant NextDeadline => Instant.EarliestOf(
        _deadlines.TryPeek(out var oldest) ? oldest.At : Instant.Never,
        PeekNextTry()?.NextTryAt ?? Instant.Never,
        _retries.TryPeek(out var retry) ? retry.RetryAt : Instant.Never);

    public Route? Find(MessageId id) => _routes.GetValueOrDefault(id);

    public void Add(Route route, Instant deadline)
    {
        _routes.Add(route.Frame.Id, route);
        if (route.From is null)
            OwnCount++;

        SetDeadline(route, deadline);
    }

    /// <summary>Gives a message a deadline that is no earlier than any other.</summary>
    public void SetDeadline(Route route, Instant deadline)
    {
        if (route.Deadline == deadline)
            return;

        route.Deadline = deadline;
        _deadlines.Enqueue((route, deadline));
        DropOutdatedDeadlines();
    }

    public void ScheduleRetry(Route route, Instant at)
    {
        route.ScheduleRetry(at);
        _retries.Enqueue(route);
    }

    /// <summary>Limits the wait for the contact that a message was just sent to.</summary>
    public void ScheduleNextTry(Route route, Instant at)
    {
        route.NextTryAt = at;
        _nextTries.Enqueue(route, at.Micros);
    }

    /// <summary>Returns the next message that has waited long enough for its contact, or null.</summary>
    public Route? TakeDueNextTry(Instant now)
    {
        if (PeekNextTry() is not { } route || route.NextTryAt > now)
            return null;

        route.NextTryAt = Instant.Never;
        return route;
    }

    /// <summary>Dequeues the next retry that is due, or returns null.</summary>
    public Route? TakeDueRetry(Instant now) => _retries.TryPeek(out var retry) && retry.RetryAt <= now ? _retries.Dequeue() : null;

    /// <summary>Returns the oldest message that is past its deadline, or null.</summary>
    public Route? PeekExpired(Instant now) => _deadlines.TryPeek(out var oldest) && oldest.At <= now ? oldest.Route : null;

    /// <summary>Removes a message. Its deadline stays queued until it is the oldest, or until the queue is compacted.</summary>
    public void Remove(Route route)
    {
        if (_routes.Remove(route.Frame.Id) && route.From is null)
            OwnCount--;

        route.HasEnded = true;
        DropOutdatedDeadlines();
    }

    private static bool IsCurrent((Route Route, Instant At) entry) => !entry.Route.HasEnded && entry.Route.Deadline == entry.At;

    private void DropOutdatedDeadlines()
    {
        while (_deadlines.TryPeek(out var oldest) && !IsCurrent(oldest))
            _deadlines.Dequeue();

        if (_deadlines.Count <= 2 * Math.Max(maxRoutes, Count))
            return;

        var open = _deadlines.Where(IsCurrent).ToList();
        _deadlines.Clear();
        open.ForEach(_deadlines.Enqueue);
    }

    private Route? PeekNextTry()
    {
        while (_nextTries.TryPeek(out var route, out var micros))
        {
            if (!route.HasEnded && route.NextTryAt.Micros == micros)
                return route;

            _nextTries.Dequeue();
        }

        return null;
    }
}
