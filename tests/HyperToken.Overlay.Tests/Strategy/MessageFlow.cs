using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Strategy;

/// <summary>Random peers of a network publish messages one after another. The class records when each message reaches each peer.</summary>
internal sealed class MessageFlow
{
    private readonly VirtualNetwork _network;
    private readonly TimeSpan _interval;
    private readonly Dictionary<MessageId, Message> _messages = [];
    private bool _isOpen = true;

    public MessageFlow(VirtualNetwork network, TimeSpan interval)
    {
        _network = network;
        _interval = interval;
        network.Delivered = Delivered;
        Publish();
    }

    /// <summary>The messages that a peer received more than once.</summary>
    public List<string> Repeated { get; } = [];

    public int Count => _messages.Count;

    /// <summary>Stops publishing.</summary>
    public void Close() => _isOpen = false;

    /// <summary>Returns the peers that were up when a message was published and received it too late or not at all.</summary>
    public IEnumerable<string> LaterThan(TimeSpan limit) =>
        from message in _messages.Values
        from receiver in message.Receivers
        where receiver.IsAlive
        let took = message.Arrivals.TryGetValue(receiver, out var at) ? at - message.At : TimeSpan.MaxValue
        where took > limit
        select $"{message.At.Micros / 1_000_000.0:0.0} s: {Describe(message.Origin)} to {Describe(receiver)}: "
            + $"{(took == TimeSpan.MaxValue ? "never" : $"{took.TotalSeconds:0.0} s")}";

    private void Publish()
    {
        if (!_isOpen)
            return;

        VirtualNode[] alive = [.. _network.Alive.Where(node => node.Has<JoinCompleted>())];
        var origin = alive[_network.Random.Next(alive.Length)];
        origin.Do(peer =>
        {
            var id = peer.Broadcast("line", new byte[1], _network.Now);
            _messages.Add(id, new Message(origin, _network.Now, [.. alive.Where(node => node != origin)]));
        });
        _network.After(_interval, Publish);
    }

    private void Delivered(VirtualNode receiver, EnvelopeBody body)
    {
        // No message is delivered before the call that publishes it has returned.
        if (!_messages[body.Id].Arrivals.TryAdd(receiver, _network.Now))
            Repeated.Add($"{body.Id} to {Describe(receiver)}");
    }

    private string Describe(VirtualNode node) =>
        $"{_network.Nodes.IndexOf(node)} ({node.Peer.Peer.Features.Strategy.Current} {node.Peer.Role?.Role}, "
        + $"{node.Peer.Peer.Neighbours.Table.Count} contacts)";

    private sealed record Message(VirtualNode Origin, Instant At, VirtualNode[] Receivers)
    {
        public Dictionary<VirtualNode, Instant> Arrivals { get; } = [];
    }
}
