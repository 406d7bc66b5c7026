using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>Decides what remains of the messages that reach their maximum age.</summary>
internal sealed class MessageExpiry
{
    /// <summary>
    /// A message that was older on arrival came by repair, possibly from the other side of a partition, to which it proves nothing.
    /// </summary>
    private static readonly TimeSpan MaxArrivalAge = TimeSpan.FromSeconds(10);

    // The time that each has slept through. These messages are in the window, which bounds their number.
    private Dictionary<HeldMessage, TimeSpan>? _sleptThrough;
    private StreamId _stream;
    private ulong _sequence;
    private Instant _publishedAt;

    /// <summary>Names the newest expired message, unless it was published before <paramref name="since"/>.</summary>
    public ExpiredMessage NewestSince(Instant since, Instant now) => _sequence == 0 || _publishedAt < since
        ? ExpiredMessage.None
        : new ExpiredMessage(_stream, _sequence, uint.CreateSaturating((now - _publishedAt).TotalMilliseconds));

    /// <summary>Does not count a sleep towards the age of a kept message, because no other peer may have that message.</summary>
    public void DiscountSleep(HeldMessage message, TimeSpan slept)
    {
        _sleptThrough ??= [];
        _sleptThrough[message] = _sleptThrough.GetValueOrDefault(message) + slept;
    }

    /// <summary>Returns the time that does not count towards a message's age, and forgets it.</summary>
    public TimeSpan TakeSleep(HeldMessage message)
    {
        if (_sleptThrough is null || !_sleptThrough.Remove(message, out var slept))
            return TimeSpan.Zero;

        if (_sleptThrough.Count == 0)
            _sleptThrough = null;

        return slept;
    }

    public void OnExpired(HeldMessage message, Instant now)
    {
        // A peer can be complete without these forms, and has not missed a message that is yet to be sent.
        if (message.Form is MessageForm.Parity or MessageForm.Forged
            || message.Custody is Custody.Uplink or Custody.Offline
            || HeldMessage.FromTenths(message.ArrivalAgeTenths) > MaxArrivalAge)
            return;

        _stream = message.Stream;
        _sequence = message.Range.Last;
        _publishedAt = now - message.AgeAt(now);
    }
}
