namespace HyperToken.Overlay.Broadcast;

/// <summary>Counts the messages that this peer has sent, and that no other peer has acknowledged. They would be lost with it.</summary>
internal sealed class UnconfirmedMessages
{
    public int Count { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>The bytes that were acknowledged since the peer started.</summary>
    public long ConfirmedBytes { get; private set; }

    /// <summary>The messages that were left to repair since the last acknowledgement, after which repair can be expected to work.</summary>
    public int GivenUp { get; private set; }

    public void Add(int count, long bytes)
    {
        Count += count;
        Bytes += bytes;
    }

    public void Remove(int count, long bytes) => Add(-count, -bytes);

    /// <summary>Removes messages, or a part of one, that another peer has acknowledged or that were given up.</summary>
    public void Settle(int count, long bytes, bool isConfirmed)
    {
        Remove(count, bytes);
        if (isConfirmed)
            ConfirmedBytes += bytes;

        GivenUp = isConfirmed ? 0 : GivenUp + count;
    }
}
