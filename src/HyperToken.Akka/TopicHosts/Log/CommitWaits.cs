using HyperToken.FanOut;
using HyperToken.Messaging.Log;
using HyperToken.Overlay.Broadcast;
using HyperToken.Storage;

namespace HyperToken.TopicHosts;

/// <summary>The publishers that wait until their broadcasts are on disk. Only the peer's actor uses it.</summary>
internal sealed class CommitWaits
{
    private readonly Dictionary<DiskWait, PendingPublication> _waiting = [];
    private readonly List<PendingPublication> _addedThisTurn = [];

    public void Add(DiskWait wait, Publication publication, EnvelopeBody message)
    {
        var pending = new PendingPublication(publication, message);
        _waiting[wait] = pending;
        _addedThisTurn.Add(pending);
    }

    public void End(DiskWait wait, Exception? failure)
    {
        if (_waiting.Remove(wait, out var waiting))
            waiting.End(failure);
    }

    /// <summary>Notes for the receipts of this turn's publications how many contacts got the peer's last pack.</summary>
    public void EndTurn(int recipientCount)
    {
        foreach (var waiting in _addedThisTurn)
            waiting.RecipientCount = recipientCount;

        _addedThisTurn.Clear();
    }

    /// <summary>Fails all waiting publishers, because a stopped peer is not notified of commits.</summary>
    public void FailAll(Exception cause)
    {
        foreach (var waiting in _waiting.Values)
            waiting.End(cause);

        _waiting.Clear();
    }

    private sealed record PendingPublication(Publication Publication, EnvelopeBody Message)
    {
        public int RecipientCount { get; set; }

        public void End(Exception? failure)
        {
            if (failure is null)
                Publication.Succeed(Message, RecipientCount);
            else if (failure is IOException)
                Publication.Fail(new LogFileException($"The message was sent, but would not survive a crash. {failure.Message}", failure));
            else
                Publication.Fail(failure);
        }
    }
}
