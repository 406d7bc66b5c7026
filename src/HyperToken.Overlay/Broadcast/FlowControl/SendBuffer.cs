using HyperToken.Overlay.Broadcast.Packs;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// The broadcasts that this peer has numbered and not sent yet. When the links have capacity, the oldest are sent as one pack. So packs
/// grow with the load.
/// </summary>
internal sealed class SendBuffer
{
    /// <summary>
    /// The buffer's size: enough to keep a publisher going until its peer next sends. A crash of the process loses the buffered messages.
    /// </summary>
    public static readonly PublishCapacity Capacity = new(Messages: 16 * Pack.MaxMessages, Bytes: 256 << 10);

    /// <summary>
    /// How long a pack waits for the previous pack's acknowledgement. The limit keeps a slow path from adding a whole round trip.
    /// </summary>
    public static readonly TimeSpan AckWait = TimeSpan.FromMilliseconds(5);

    /// <summary>The maximum time that a pack waits while the network is congested.</summary>
    public static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(100);

    private readonly Queue<EnvelopeBody> _messages = [];

    public IReadOnlyCollection<EnvelopeBody> Messages => _messages;

    public int Count => _messages.Count;

    /// <summary>The length of all payloads.</summary>
    public int Bytes { get; private set; }

    public Instant LastSentAt { get; private set; }

    /// <summary>
    /// The number of callers that were waiting for the log file when the last pack was sent. A commit wakes them together, so the next pack
    /// waits for that many messages, and they share the next commit too.
    /// </summary>
    public int GroupCommitSize { get; set; }

    private bool IsNextPackFull => Count >= Pack.MaxMessages || !Pack.IsPackable(_messages.Peek()) || CountOfNextPack() < Count;

    public void Add(EnvelopeBody message)
    {
        _messages.Enqueue(message);
        Bytes += message.Payload.Length;
    }

    /// <summary>Returns the earliest time to send the next pack. A pack that is not full waits for the longer of the two delays.</summary>
    /// <param name="linger">The minimum interval between packs.</param>
    /// <param name="pause">The interval that the current load calls for.</param>
    public Instant DueAt(TimeSpan linger, TimeSpan pause)
    {
        var wait = linger > pause ? linger : pause;
        return wait == TimeSpan.Zero || IsNextPackFull ? Instant.Zero : LastSentAt + wait;
    }

    /// <summary>Removes and returns the messages of the next pack, or a single message that is too long for a pack.</summary>
    public EnvelopeBody[] Take(Instant now, int maxBytes = Pack.MaxBytes)
    {
        var pack = new EnvelopeBody[CountOfNextPack(maxBytes)];
        for (var i = 0; i < pack.Length; i++)
        {
            pack[i] = _messages.Dequeue();
            Bytes -= pack[i].Payload.Length;
        }

        LastSentAt = now;
        return pack;
    }

    private int CountOfNextPack(int maxBytes = Pack.MaxBytes)
    {
        var count = 0;
        var bytes = 0;
        var last = (EnvelopeBody?)null;
        foreach (var message in _messages)
        {
            bytes += PackCodec.LengthOf(message, last);
            if (last is not null && (count == Pack.MaxMessages || bytes > maxBytes || !Pack.MayFollow(message, last)))
                break;

            count++;
            last = message;
        }

        return count;
    }
}
