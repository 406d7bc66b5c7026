using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Validation;

/// <summary>
/// Tells senders that this peer does not forward a message, so that they choose another, and remembers the envelopes that it has dropped.
/// It acknowledges none of them to a peer that makes spot checks, which would take that for a lie.
/// </summary>
internal sealed class Declines
{
    /// <summary>The number of remembered envelopes. Copies and offers follow the first copy within seconds.</summary>
    private const int MaxDropped = 4096;

    private readonly Dictionary<MessageId, (int Count, bool IsJunk)> _dropped = [];
    private readonly Queue<MessageId> _order = [];

    /// <summary>Returns the number of messages in a dropped envelope, and whether they are junk. Null for any other envelope.</summary>
    public (int Count, bool IsJunk)? FindDropped(in MessageId id) => _dropped.TryGetValue(id, out var dropped) ? dropped : null;

    public void OnDropped(Envelope envelope, bool isJunk)
    {
        if (!_dropped.ContainsKey(envelope.Id))
            _order.Enqueue(envelope.Id);

        _dropped[envelope.Id] = (envelope.Count, isJunk);
        if (_order.Count > MaxDropped)
            _dropped.Remove(_order.Dequeue());
    }

    /// <summary>Answers everybody who has sent an envelope that was held back.</summary>
    public static void AnswerSenders(ValidationTask task, Turn turn)
    {
        var isJunk = task.LacksOnlyJunk;
        AnswerPayload(task.Arrival.From, task.Arrival.Header, isJunk, task.Arrival.Within(turn));
        foreach (var (from, header) in task.Duplicates ?? [])
            AnswerPayload(from, header, isJunk, turn);
    }

    /// <summary>Answers a payload.</summary>
    public static void AnswerPayload(Contact to, in HopHeader header, bool isJunk, Turn turn)
    {
        if (Forwarder.TryAcceptSubtree(to, header, turn))
            turn.Send(to, new DeclineFrame(header.Id, isJunk));
    }

    /// <summary>
    /// Tells a sender that the payload is here, and that its acknowledgement will be late. Another delegate would probably be as slow.
    /// </summary>
    public static void AskForPatience(in Arrival arrival, Turn turn)
    {
        if (Forwarder.UsesTree(arrival.Header.Plan) && !turn.Neighbours.IsLeaf && !arrival.NeedsNoAnswer)
            turn.Send(arrival.From, new HaveFrame(arrival.Header.Id, Served: 0));
    }

    /// <summary>Answers an offer, or a request to serve a subtree.</summary>
    public static void AnswerOffer(Contact to, MessageId id, bool isJunk, Turn turn) => turn.Send(to, new DeclineFrame(id, isJunk));
}
