using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Claims;

/// <summary>Stalls a node, as SIGSTOP does: the frames for it wait, and it handles them in order when it goes on.</summary>
internal sealed class Stall
{
    private readonly VirtualNetwork _network;
    private readonly VirtualNode _node;
    private readonly Queue<(VirtualNode From, Frame Frame)> _waiting = [];
    private VirtualNode? _sender;

    /// <param name="network">The network. It can have one stall at a time.</param>
    /// <param name="node">The node.</param>
    /// <param name="beginsAt">Selects the first frame that waits.</param>
    public Stall(VirtualNetwork network, VirtualNode node, Func<Frame, bool> beginsAt)
    {
        _network = network;
        _node = node;

        // A link keeps the order of its frames, which random delays would change.
        network.Latency = network.LatencyStep;
        network.CanReach = (from, _) =>
        {
            _sender = from;
            return !HasBegun || from != node;
        };
        node.Drops = frame =>
        {
            if (HasBegun || beginsAt(frame))
                _waiting.Enqueue((_sender!, frame));

            return HasBegun;
        };
    }

    public bool HasBegun => _waiting.Count > 0;

    /// <summary>Lets the node handle the waiting frames, so that its responses arrive one by one.</summary>
    public void End()
    {
        _network.CanReach = static (_, _) => true;
        while (_waiting.TryDequeue(out var next))
        {
            _node.Do(peer => peer.Receive(next.From.Contact, next.Frame, _network.Now));
            if (_waiting.Count > 0)
                _network.RunFor(_network.Latency);
        }

        _node.Drops = null;
    }
}
