using Akka.Actor;
using HyperToken.Configuration;
using HyperToken.Overlay.Wire;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Transport;

/// <summary>The reading half of a <see cref="StreamLink"/>. It stops reading while too many frames wait in the peer's mailbox.</summary>
internal sealed class LinkReader(ILink link, InProcessEndpoint self, FrameReader reader, LinkSettings settings)
{
    private readonly ReadCredit _credit = new(settings.InFlightFrames, settings.InFlightBytes);

    public long Frames => reader.Frames;

    public long Bytes => reader.Bytes;

    /// <inheritdoc cref="StreamLink.InFlight"/>
    public int InFlight => _credit.Frames;

    /// <summary>Records that the peer has taken a frame from its mailbox.</summary>
    public void OnConsumed(in EncodedFrame frame) => _credit.Release(frame.Length);

    /// <summary>Ends reading at once.</summary>
    public void Abort()
    {
        reader.Abort();
        _credit.Abort();
    }

    /// <summary>Reads frames, and delivers them to the peer as a batch whenever reading would have to wait.</summary>
    /// <param name="onHello">
    /// Validates the first frame. Returns null for the expected hello, and otherwise the reason to end the stream.
    /// </param>
    /// <param name="tryHandle">Returns true for a frame that concerns only the link.</param>
    public async Task<StreamEnd> ReadAsync(Func<EncodedFrame, StreamEnd?> onHello, Func<EncodedFrame, bool> tryHandle)
    {
        var frames = new List<EncodedFrame>();
        try
        {
            var first = await reader.NextAsync().ConfigureAwait(false);
            if ((first.End ?? onHello(first.Frame)) is { } refused)
                return refused;

            while (true)
            {
                var reading = reader.NextAsync();
                if (!reading.IsCompleted)
                    Deliver(frames);

                var next = await reading.ConfigureAwait(false);
                if (next.End is { } end)
                    return end;
                if (tryHandle(next.Frame))
                    continue;

                var credit = _credit.AcquireAsync(next.Frame.Length);
                if (!credit.IsCompleted)
                    Deliver(frames);

                await credit.ConfigureAwait(false);
                frames.Add(next.Frame);
            }
        }
        finally
        {
            Deliver(frames);
            reader.Complete();
        }
    }

    private void Deliver(List<EncodedFrame> frames)
    {
        if (frames.Count > 0)
            self.Peer.Tell(new FramesArrived(link, [.. frames]), ActorRefs.NoSender);

        frames.Clear();
    }
}
