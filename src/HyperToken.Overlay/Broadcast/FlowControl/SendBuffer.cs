using HyperToken.Overlay.Broadcast.Packs;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// The broadcasts that this peer has numbered and not sent yet. When the links have room, the oldest leave as one pack. So a message
/// leaves alone while the links keep up, and packs grow with the load.
/// </summary>
internal sealed class SendBuffer
{
    /// <summary>Enough to keep a publisher going between two turns of its peer. A crash of the process loses what is here.</summary>
    public static readonly PublishRoom Capacity = new(Messages: 16 * Pack.MaxMessages, Bytes: 256 << 10);

    /// <summary>With this many messages, the packet is only a small part of a pack's cost.</summary>
    private const int EnoughMessages = 8;

    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(100);

    /// <summary>The longest time for which a pack waits for the rest of its <see cref="CommitGroup"/>.</summary>
    private static readonly TimeSpan CommitWait = TimeSpan.FromMilliseconds(5);

    private readonly Queue<EnvelopeBody> _messages = [];

    public IReadOnlyCollection<EnvelopeBody> Messages => _messages;

    public int Count => _messages.Count;

    /// <summary>The length of all payloads.</summary>
    public int Bytes { get; private set; }

    public Instant LastLeftAt { get; private set; }

    /// <summary>
    /// How many callers waited for the log file when the last pack left. A commit wakes them together, so the next pack waits for that
    /// many messages, and they share the next commit too.
    /// </summary>
    public int CommitGroup { get; set; }

    private bool IsNextPackFull => Count >= Pack.MaxMessages || !Pack.Fits(_messages.Peek()) || CountOfNextPack() < Count;

    public void Add(EnvelopeBody message)
    {
        _messages.Enqueue(message);
        Bytes += message.Payload.Length;
    }

    /// <summary>Returns the time from which the next pack may leave.</summary>
    /// <param name="linger">The time after the last pack for which one that is not full waits.</param>
    /// <param name="overload">The time that packets stand in queues. A short pack waits as long after the last one.</param>
    public Instant DueAt(TimeSpan linger, TimeSpan overload)
    {
        var wait = Count < CommitGroup && linger < CommitWait ? CommitWait : linger;
        if (Count < EnoughMessages && overload > wait)
            wait = overload < MaxPause ? overload : MaxPause;

        return wait == TimeSpan.Zero || IsNextPackFull ? Instant.Zero : LastLeftAt + (wait > linger ? wait : linger);
    }

    /// <summary>Removes and returns the messages of the next pack, or one that is too long for a pack.</summary>
    public EnvelopeBody[] Take(Instant now)
    {
        var pack = new EnvelopeBody[CountOfNextPack()];
        for (var i = 0; i < pack.Length; i++)
        {
            pack[i] = _messages.Dequeue();
            Bytes -= pack[i].Payload.Length;
        }

        LastLeftAt = now;
        return pack;
    }

    private int CountOfNextPack()
    {
        var (count, bytes, last) = (0, 0, (EnvelopeBody?)null);
        foreach (var message in _messages)
        {
            bytes += PackCodec.LengthOf(message, last);
            if (last is not null && (count == Pack.MaxMessages || bytes > Pack.MaxBytes || !Pack.MayFollow(message, last)))
                break;

            (count, last) = (count + 1, message);
        }

        return count;
    }
}
