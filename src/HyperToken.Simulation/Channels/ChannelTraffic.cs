namespace HyperToken.Simulation.Channels;

/// <summary>The copies of channels' payloads that have arrived, by the receiver's part in the channel. Thread-safe.</summary>
internal sealed class ChannelTraffic
{
    private readonly double[] _copies = new double[Enum.GetValues<ChannelPart>().Length];
    private readonly Lock _lock = new();
    private long _deliveries, _deliveredTwice, _deliveredWrongly;

    public double AllCopies => _copies.Sum();

    public long Deliveries => _deliveries;

    public long DeliveredTwice => _deliveredTwice;

    /// <summary>The number of deliveries to a peer that had left, or with other bytes than were published in that channel.</summary>
    public long DeliveredWrongly => _deliveredWrongly;

    public double CopiesAt(ChannelPart part) => _copies[(int)part];

    public void CountCopies(ChannelPart part, double copies)
    {
        lock (_lock)
            _copies[(int)part] += copies;
    }

    public void CountDelivery(bool isFirst)
    {
        if (isFirst)
            Interlocked.Increment(ref _deliveries);
        else
            Interlocked.Increment(ref _deliveredTwice);
    }

    public void CountWrongDelivery() => Interlocked.Increment(ref _deliveredWrongly);
}

/// <summary>The part that a peer has in a channel.</summary>
internal enum ChannelPart
{
    Member,
    Carrier,
    OtherServer,
    OtherLeaf,
}
