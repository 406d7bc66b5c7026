using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Sends requests and responses as direct messages. Large ones wait their turn, because only a few can be in flight: first among those for
/// the same target, so that a silent one cannot take all places, and then among all.
/// </summary>
/// <param name="sender">Sends the messages.</param>
/// <param name="isWanted">Whether somebody still waits for a message whose turn has come.</param>
internal sealed class RequestSender(ChunkSender sender, Func<EnvelopeBody, Instant, bool> isWanted)
{
    /// <summary>The rest of the <see cref="ChunkSender"/>'s places is for the application's plain messages.</summary>
    private const int MaxLargeInFlight = ChunkSender.MaxMessages / 2;

    private const int MaxLargeForTarget = 8;

    private readonly Dictionary<PeerId, Lane> _lanes = [];
    private readonly Queue<EnvelopeBody> _admitted = [];
    private readonly Dictionary<MessageId, PeerId> _inFlight = [];

    /// <summary>A <see cref="SendCompleted"/> signal follows, which has to be passed to <see cref="OnCompleted"/>.</summary>
    public void Send(EnvelopeBody message, Turn turn)
    {
        if (!sender.IsLarge(message))
        {
            sender.Send(message, turn);
            return;
        }

        var target = message.Target!.Value;
        var lane = _lanes.GetValueOrDefault(target) ?? new Lane();
        _lanes[target] = lane;
        lane.Waiting.Enqueue(message);
        SendLarge(target, lane, turn);
    }

    public void OnCompleted(in MessageId id, Turn turn)
    {
        if (!_inFlight.Remove(id, out var target))
            return;

        var lane = _lanes[target];
        lane.Admitted--;
        SendLarge(target, lane, turn);
    }

    private void SendLarge(in PeerId target, Lane lane, Turn turn)
    {
        if (lane.Admitted < MaxLargeForTarget && lane.Waiting.TryDequeue(out var next))
        {
            lane.Admitted++;
            _admitted.Enqueue(next);
        }
        else if (lane.Admitted == 0)
        {
            _lanes.Remove(target);
        }

        while (_inFlight.Count < MaxLargeInFlight && _admitted.TryDequeue(out var message))
        {
            _inFlight.Add(message.Id, message.Target!.Value);
            if (isWanted(message, turn.Now))
                sender.Send(message, turn);
            else
                turn.Signal(new SendCompleted(message.Id, SendOutcome.TimedOut));
        }
    }

    /// <summary>The large messages for one target.</summary>
    private sealed class Lane
    {
        public Queue<EnvelopeBody> Waiting { get; } = [];

        /// <summary>The number of those that are in flight, or wait only for a place there.</summary>
        public int Admitted { get; set; }
    }
}
