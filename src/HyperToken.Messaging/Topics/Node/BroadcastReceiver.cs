using HyperToken.Messaging.Payloads;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// Hands broadcast objects to the subscribers of this node: unordered, in their publisher's order, or from the recent past.
/// </summary>
internal sealed class BroadcastReceiver
{
    /// <summary>How long an object waits for an earlier one: longer than a peer needs to fetch what it has missed in a partition.</summary>
    private static readonly TimeSpan OrderTimeout = TimeSpan.FromSeconds(15);

    /// <summary>
    /// How long a node counts as new: longer than it needs to join, and to fetch what it has missed meanwhile. For a publisher first
    /// seen in this period, ordered delivery drops messages older than the first one delivered.
    /// </summary>
    private static readonly TimeSpan StartupPeriod = TimeSpan.FromSeconds(30);

    private readonly TopicContext _context;
    private readonly LocalSubscribers _subscribers;
    private readonly ITopicHost _host;
    private readonly TopicInbox _inbox;
    private readonly Action<TopicMessage> _deliverInOrder;

    public BroadcastReceiver(TopicContext context, LocalSubscribers subscribers, ITopicHost host)
    {
        _context = context;
        _subscribers = subscribers;
        _host = host;

        // A peer that catches up fetches messages from before its start. Subscribers receive them even if later messages arrived first.
        _inbox = new TopicInbox(OrderTimeout, newUntil: context.PeerSettings.Broadcast.CatchUp ? Instant.Zero : context.Now + StartupPeriod)
        {
            StartedAt = context.Now,
            Memory = context.PeerSettings.MemoryShare,
        };
        _deliverInOrder = message => Deliver(message, isUnordered: false);
    }

    public Instant NextDeadline => _inbox.NextDeadline;

    /// <summary>Handles a broadcast. The message is null if the broadcast has no object for subscribers.</summary>
    public void Receive(EnvelopeBody broadcast, TopicMessage? message)
    {
        // A deserializer may return the buffer itself, and a subscriber may change it. Unordered subscribers come first, so they get a
        // copy, and the original stays intact for the ordered ones.
        if (_subscribers.HasUnorderedSubscribers && message is not null)
            Deliver(message with { Content = message.Content.ToArray() }, isUnordered: true);

        _inbox.Hear(broadcast, message, _context.Now, _deliverInOrder);
    }

    public void Advance()
    {
        if (_context.Now >= _inbox.NextDeadline)
            _inbox.Advance(_context.Now, _deliverInOrder);
    }

    /// <summary>
    /// Replays recent objects to a new subscriber. Later objects reach it in the usual way, so none is missed or duplicated.
    /// </summary>
    public void Replay(IReadOnlyList<EnvelopeBody> recent, ReceiverRequest request)
    {
        IReceiver[] receiver = [request.Receiver];
        foreach (var message in _inbox.Replay(recent, withWaiting: request.IsUnordered).Where(each =>
            request.Registration.Covers(each.Topic)))
            _host.Deliver(message, receiver);
    }

    private void Deliver(TopicMessage message, bool isUnordered)
    {
        if (_subscribers.Of(message.Topic, isUnordered) is { IsEmpty: false } receivers)
            _host.Deliver(message, receivers);
    }
}
