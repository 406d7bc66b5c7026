using Google.Protobuf;
using HyperToken.Overlay.Wire;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Topics;

/// <summary>
/// Sends this node's messages of selective topics, and keeps them for a while. News of a subscription takes time to get here, more so
/// across a partition. When it comes, its node gets what was published meanwhile.
/// </summary>
internal sealed class Outbox(TopicContext context, IRouterOutput output, SessionTable sessions, Registry registry)
{
    private readonly Queue<Kept> _kept = [];
    private long _bytes;

    public Instant NextDeadline => _kept.TryPeek(out var oldest) ? oldest.At + context.Repair.Window : Instant.Never;

    /// <summary>Returns the number of other nodes that it was sent to, and whether the host has to broadcast it too.</summary>
    public (int Nodes, bool NeedsBroadcast) Publish(string topic, ReadOnlyMemory<byte> payload, bool isBroadcastAnyway)
    {
        var item = new SessionItem { Message = UnsafeByteOperations.UnsafeWrap(payload) }.ToByteArray();
        var (nodes, needsBroadcast) = registry.ReceiversOf(topic);
        foreach (var node in nodes)
            sessions.Offer(node, item);

        needsBroadcast |= isBroadcastAnyway;
        context.Counters.Broadcast += needsBroadcast ? 1 : 0;
        _kept.Enqueue(new Kept(topic, item, context.Now) { SentTo = nodes, IsBroadcast = needsBroadcast });
        _bytes += item.Length;
        Expire();
        return (nodes.Length, needsBroadcast);
    }

    /// <summary>Sends what new registrations of a node have missed.</summary>
    public void CatchUp(TopicNode node, List<(Registration Registration, Instant Since)> added)
    {
        if (added.Count == 0)
            return;

        var earliest = added.Min(each => each.Since);
        var ofOneTopic = added.Where(each => each.Registration.Kind is RegistrationKind.Topic)
            .DistinctBy(each => each.Registration.Name).ToDictionary(each => each.Registration.Name, each => each.Since);
        var others = added.FindAll(each => each.Registration.Kind is RegistrationKind.Pattern || each.Registration.NeedsBroadcast);
        foreach (var kept in _kept.SkipWhile(each => each.At < earliest))
        {
            if (ofOneTopic.TryGetValue(kept.Topic, out var since) && since <= kept.At)
                Send(kept, node);

            foreach (var (registration, _) in others.Where(each => each.Since <= kept.At && each.Registration.Covers(kept.Topic)))
            {
                if (registration.NeedsBroadcast)
                    Broadcast(kept);
                else
                    Send(kept, node);
            }
        }
    }

    public void Expire()
    {
        while (_kept.Count > context.Repair.MaxMessages || _bytes > context.Repair.MaxBytes || NextDeadline <= context.Now)
            _bytes -= _kept.Dequeue().Item.Length;
    }

    private void Send(Kept kept, TopicNode to)
    {
        if (kept.SentTo.Contains(to))
            return;

        kept.SentTo = [.. kept.SentTo, to];
        sessions.Offer(to, kept.Item);
    }

    private void Broadcast(Kept kept)
    {
        ReadOnlyMemory<byte> item = kept.Item;
        if (kept.IsBroadcast || !ProtobufReader.TryReadField(ref item, out _, out _, out var payload))
            return;

        kept.IsBroadcast = true;
        context.Counters.Broadcast++;
        output.Broadcast(payload);
    }

    private sealed record Kept(string Topic, byte[] Item, Instant At)
    {
        public required TopicNode[] SentTo { get; set; }

        public bool IsBroadcast { get; set; }
    }
}
