using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wire;
using HyperToken.Runtime;

namespace HyperToken.Benchmarks.Channels;

/// <summary>Counts the frames that the peers of a process receive, by kind.</summary>
internal sealed class FrameTally : IPeerObserver
{
    private readonly Dictionary<(bool IsInChannel, FrameKind Kind), FrameCost> _costs = [];

    /// <summary>Returns the costs since the last call.</summary>
    public Dictionary<string, FrameCost> Take()
    {
        lock (_costs)
        {
            var taken = _costs.ToDictionary(
                each => $"{(each.Key.IsInChannel ? "channel" : "network")}: {each.Key.Kind}", each => each.Value);
            _costs.Clear();
            return taken;
        }
    }

    void IPeerObserver.FrameReceived(Frame frame, int bytes)
    {
        var key = frame is ChannelFrame scoped ? (true, scoped.Content.Kind) : (false, frame.Kind);
        lock (_costs)
            _costs[key] = _costs.GetValueOrDefault(key) + new FrameCost(Count: 1, bytes);
    }

    void IPeerObserver.Delivered(EnvelopeBody body, int hops)
    {
    }

    void IPeerObserver.PayloadSent(MessageId id)
    {
    }

    void IPeerObserver.PayloadReceived(MessageId id, bool duplicate)
    {
    }

    void IPeerObserver.PayloadLost(MessageId id)
    {
    }
}

/// <summary>Some frames, and their bytes without TLS, TCP and IP.</summary>
internal readonly record struct FrameCost(long Count, long Bytes)
{
    public static FrameCost operator +(FrameCost a, FrameCost b) => new(a.Count + b.Count, a.Bytes + b.Bytes);
}
