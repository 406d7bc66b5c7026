using HyperToken.Overlay;

namespace HyperToken.Relay.Clients;

/// <summary>Counts one client's traffic, and computes its recent rates. Only the relay's actor uses it.</summary>
internal sealed class ClientTraffic(Instant since)
{
    /// <summary>The time constant of the exponential moving average.</summary>
    private const double SmoothingSeconds = 3;

    private (Instant At, long Received, long Sent, long Bytes) _sample = (since, 0, 0, 0);

    public Instant Since => since;

    public long Received { get; private set; }

    public long ReceivedBytes { get; private set; }

    public long Sent { get; set; }

    public long SentBytes { get; set; }

    /// <summary>Messages received, messages sent, and bytes in both directions, per second.</summary>
    public (double Received, double Sent, double Bytes) Rates { get; private set; }

    public void OnReceived(int bytes)
    {
        Received++;
        ReceivedBytes += bytes;
    }

    /// <summary>Updates the rates.</summary>
    public void Sample(Instant now)
    {
        var seconds = (now - _sample.At).TotalSeconds;
        if (seconds <= 0)
            return;

        var weight = 1 - Math.Exp(-seconds / SmoothingSeconds);
        var bytes = ReceivedBytes + SentBytes;
        Rates = (
            Smooth(Rates.Received, Received - _sample.Received),
            Smooth(Rates.Sent, Sent - _sample.Sent),
            Smooth(Rates.Bytes, bytes - _sample.Bytes));
        _sample = (now, Received, Sent, bytes);

        double Smooth(double rate, long added) => rate + (weight * ((added / seconds) - rate));
    }
}
