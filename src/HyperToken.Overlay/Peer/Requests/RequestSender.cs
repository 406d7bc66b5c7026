using HyperToken.Overlay.Broadcast;

namespace HyperToken.Overlay.Peer;

/// <summary>Sends requests and responses as direct messages. Large ones wait their turn, because only a few can be in flight.</summary>
/// <param name="sender">Sends the messages.</param>
/// <param name="isWanted">Whether somebody still waits for a message whose turn has come.</param>
internal sealed class RequestSender(ChunkSender sender, Func<EnvelopeBody, Instant, bool> isWanted)
{
    /// <summary>The rest of the <see cref="ChunkSender"/>'s places is for the application's plain messages.</summary>
    private const int MaxLargeInFlight = ChunkSender.MaxMessages / 2;

    private readonly HashSet<MessageId> _largeInFlight = [];
    private readonly Queue<EnvelopeBody> _large = [];

    /// <summary>A <see cref="SendCompleted"/> signal follows, which has to be passed to <see cref="OnCompleted"/>.</summary>
    public void Send(EnvelopeBody message, Turn turn)
    {
        if (!sender.IsLarge(message))
        {
            sender.Send(message, turn);
            return;
        }

        _large.Enqueue(message);
        SendLarge(turn);
    }

    public void OnCompleted(in MessageId id, Turn turn)
    {
        if (_largeInFlight.Remove(id))
            SendLarge(turn);
    }

    private void SendLarge(Turn turn)
    {
        while (_largeInFlight.Count < MaxLargeInFlight && _large.TryDequeue(out var message))
        {
            if (isWanted(message, turn.Now))
            {
                _largeInFlight.Add(message.Id);
                sender.Send(message, turn);
            }
            else
            {
                turn.Signal(new SendCompleted(message.Id, SendOutcome.TimedOut));
            }
        }
    }
}
