using Google.Protobuf;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// The queue of direct messages (<i>letters</i>) from this relay's clients to the clients of one other relay. Only one batch is in flight
/// at a time, so messages arrive in order. Queued messages form the next batch. A batch is retried until it is delivered or times out. The
/// receiver detects duplicates by their sequence number.
/// </summary>
internal sealed class LetterQueue
{
    private const int MaxBatchBytes = 256 << 10;

    /// <summary>
    /// Batches grow beyond this only while the line is fast. On a slow one, a large batch would hold up the relay's other messages, and
    /// would look like a stall.
    /// </summary>
    private const int FirstBatchBytes = 64 << 10;

    /// <summary>Letters about rooms have a limit of their own, so that no client's letters can crowd them out.</summary>
    private const int MaxRoomBytes = 16 << 20;

    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan FastDelivery = TimeSpan.FromSeconds(1);
    private readonly int _maxWaitingBytes;
    private readonly int _maxBatchBytes;
    private Queue<(Letter Letter, Instant Since)> _waiting = [];
    private Letters? _inFlight;
    private Instant _deadline;
    private (Instant At, int Bytes) _lastBatch;
    private long _waitingBytes;
    private bool _wantsRoster;

    public LetterQueue(RelaySettings settings)
    {
        _maxWaitingBytes = settings.MaxWaitingBytes;
        _maxBatchBytes = Math.Min(MaxBatchBytes, settings.MaxPayloadBytes / 2);
    }

    /// <summary>The receiving relay, or null until it is found.</summary>
    public PeerId? Relay { get; set; }

    /// <summary>The number of waiting messages.</summary>
    public int Waiting => _waiting.Count;

    /// <summary>The size of the waiting letters about rooms.</summary>
    public long RoomBytes { get; private set; }

    /// <summary>Whether nothing is queued or in flight.</summary>
    public bool IsEmpty => _inFlight is null && _waiting.Count == 0 && !_wantsRoster;

    /// <summary>The time at which the current batch is sent again.</summary>
    public Instant RetryAt { get; private set; } = Instant.Never;

    /// <returns>False if the queue is full. While it is less than half full, it accepts a message of any length.</returns>
    public bool TryAdd(Letter letter, Instant now)
    {
        var (bytes, limit) = letter.IsAboutRoom ? (RoomBytes, MaxRoomBytes) : (_waitingBytes, _maxWaitingBytes);
        if (bytes + Math.Min(letter.Message.Length, limit / 2) > limit)
            return false;

        _waiting.Enqueue((letter, now));
        Account(letter, 1);
        return true;
    }

    public void DropRoomLetters()
    {
        _waiting = new(_waiting.Where(each => !each.Letter.IsAboutRoom));
        RoomBytes = 0;
    }

    /// <summary>Makes the next batch ask the other relay to publish its roster, the full list of its clients.</summary>
    public void RequestRoster() => _wantsRoster = true;

    /// <summary>Puts the next batch in flight. Null if there is none, a batch is in flight, or the relay is unknown.</summary>
    /// <param name="sequence">The sequence number of the new batch.</param>
    /// <param name="now">The current time.</param>
    public Letters? StartNextBatch(ulong sequence, Instant now)
    {
        if (_inFlight is not null || Relay is null || IsEmpty)
            return null;

        _inFlight = new Letters { Sequence = sequence, WantsRoster = _wantsRoster };
        _deadline = (_waiting.TryPeek(out var first) ? first.Since : now) + DeliveryTimeout;
        _wantsRoster = false;
        var limit = Math.Min(_maxBatchBytes, Math.Max(FirstBatchBytes, now - _lastBatch.At < FastDelivery ? 2 * _lastBatch.Bytes : 0));
        var bytes = 0;
        while (_waiting.TryPeek(out var next) && (bytes == 0 || bytes + next.Letter.CalculateSize() <= limit))
        {
            Account(_waiting.Dequeue().Letter, -1);
            _inFlight.Letters_.Add(next.Letter);
            bytes += next.Letter.CalculateSize();
        }

        _lastBatch = (now, bytes);
        return _inFlight;
    }

    /// <summary>Processes the outcome of the current batch.</summary>
    /// <returns>The letters that are dropped because the batch timed out.</returns>
    public IReadOnlyList<Letter> OnSendResult(bool isDelivered, Instant now)
    {
        if (_inFlight is null)
            return [];

        if (!isDelivered && now < _deadline)
        {
            RetryAt = now + RetryAfter;
            return [];
        }

        var lost = isDelivered ? [] : _inFlight.Letters_;
        _inFlight = null;
        return lost;
    }

    /// <summary>Returns the current batch, to send it again.</summary>
    public Letters BeginRetry()
    {
        RetryAt = Instant.Never;
        return _inFlight!;
    }

    private void Account(Letter letter, int sign)
    {
        if (letter.IsAboutRoom)
            RoomBytes += sign * letter.Message.Length;
        else
            _waitingBytes += sign * letter.Message.Length;
    }
}

/// <summary>Messages to a relay's client from a peer that is not a relay. They go to the client's relay, which delivers them.</summary>
internal static class ClientLetter
{
    /// <summary>Returns the id at which to look up a client's relay. It shares its first 64 bits with the relay's id.</summary>
    /// <param name="clientId">The client's id.</param>
    /// <exception cref="ArgumentException">The id is not a valid client id.</exception>
    public static PeerId HomeOf(string clientId) => ClientId.TryReadHome(clientId, out var home)
        ? PeerId.FromPrefix(home)
        : throw new ArgumentException(
            $"'{clientId}' is not a client id. A client id is 'peer-' followed by 25 digits or lower-case letters.", nameof(clientId));

    /// <summary>Encodes a message for the relay. Send it with the type <see cref="RelayComponent.MessageType"/>.</summary>
    /// <param name="clientId">The receiving client.</param>
    /// <param name="type">The type of the message that the client receives.</param>
    /// <param name="payload">The message's payload: JSON or text.</param>
    public static byte[] Write(string clientId, string type, ReadOnlyMemory<byte> payload) =>
        new RelayMessage
        {
            PeerLetter = new PeerLetter { Target = clientId, Type = type, Payload = UnsafeByteOperations.UnsafeWrap(payload) },
        }.ToByteArray();
}
