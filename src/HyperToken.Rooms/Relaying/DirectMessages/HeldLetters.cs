using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Holds back a letter that has overtaken its sender's writes to a room's state, which may travel as a broadcast. The sender's later
/// letters wait behind it, and nobody else's do. The wait ends after <see cref="RelaySettings.OrderPatience"/>, or when too much is held.
/// </summary>
internal sealed class HeldLetters(RelaySettings settings, RelayCounters counters, Action<Letter, RemoteRelay> deliver)
{
    private const int MaxBytes = 4 << 20;

    private readonly Dictionary<string, Queue<Held>> _bySender = [];
    private readonly Dictionary<(Holder Holder, ulong Number), string> _sendersByEvent = [];

    /// <summary>In the order of their deadlines. Delivered letters stay until they are the first.</summary>
    private readonly Queue<Held> _byAge = [];
    private long _bytes;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _byAge.TryPeek(out var oldest) ? oldest.Until : Instant.Never;

    /// <summary>Delivers a letter, now or later.</summary>
    /// <param name="letter">A client's letter.</param>
    /// <param name="relay">The client's relay.</param>
    /// <param name="holder">That relay as a holder of the client's room, or null if this relay gets no events from it.</param>
    /// <param name="now">The current time.</param>
    public void Add(Letter letter, RemoteRelay relay, Holder? holder, Instant now)
    {
        var isEarly = IsEarly(letter, holder);
        if (!isEarly && !_bySender.ContainsKey(letter.Client))
        {
            deliver(letter, relay);
            return;
        }

        if (isEarly)
            _sendersByEvent[(holder!, letter.AfterEvent)] = letter.Client;
        if (!_bySender.TryGetValue(letter.Client, out var queue))
            _bySender[letter.Client] = queue = [];

        var held = new Held(letter, relay, holder, now + settings.OrderPatience);
        queue.Enqueue(held);
        _byAge.Enqueue(held);
        _bytes += letter.CalculateSize();
        Advance(now);
    }

    /// <summary>Delivers the letters that have waited for an event.</summary>
    public void OnEventApplied(Holder holder, ulong number)
    {
        if (_sendersByEvent.Remove((holder, number), out var sender))
            DeliverReady(sender);
    }

    /// <summary>Delivers the letters that may wait no longer.</summary>
    public void Advance(Instant now)
    {
        while (_byAge.TryPeek(out var oldest) && (oldest.IsOver || oldest.Until <= now || _bytes > MaxBytes))
        {
            _byAge.Dequeue();
            _bytes -= oldest.Letter.CalculateSize();
            if (!oldest.IsOver && IsEarly(oldest.Letter, oldest.Holder))
                counters.GapsGivenUp++;

            oldest.IsOver = true;
            DeliverReady(oldest.Letter.Client);
        }
    }

    private static bool IsEarly(Letter letter, Holder? holder) => holder?.NextEvent <= letter.AfterEvent;

    private void DeliverReady(string sender)
    {
        if (!_bySender.TryGetValue(sender, out var queue))
            return;

        while (queue.TryPeek(out var first) && (first.IsOver || !IsEarly(first.Letter, first.Holder)))
        {
            queue.Dequeue();
            first.IsOver = true;

            // After a time-out, the next letter may still wait for the same event.
            if (first.Holder is not null && !(queue.TryPeek(out var next) && next.AwaitsSameEvent(first)))
                _sendersByEvent.Remove((first.Holder, first.Letter.AfterEvent));

            deliver(first.Letter, first.Relay);
        }

        if (queue.Count == 0)
            _bySender.Remove(sender);
    }

    private sealed record Held(Letter Letter, RemoteRelay Relay, Holder? Holder, Instant Until)
    {
        /// <summary>Whether the wait has ended.</summary>
        public bool IsOver { get; set; }

        public bool AwaitsSameEvent(Held other) => Holder == other.Holder && Letter.AfterEvent == other.Letter.AfterEvent;
    }
}
