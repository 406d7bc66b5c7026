using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Offline;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>Counts the messages of this peer, and of its leaves, that others have yet to acknowledge.</summary>
internal sealed class OwnBroadcasts
{
    private readonly PublishWindow _window;
    private readonly OwnChunks _chunks;
    private readonly UnconfirmedMessages _unconfirmed;
    private readonly OfflineBacklog _offline;

    public OwnBroadcasts(PublishWindow window, OwnChunks chunks, UnconfirmedMessages unconfirmed, OfflineBacklog offline)
    {
        _offline = offline;
        _window = window;
        _chunks = chunks;
        _unconfirmed = unconfirmed;
    }

    /// <summary>The number of messages with subtrees that still await a delegate's acknowledgement.</summary>
    public int Unacknowledged { get; private set; }

    /// <summary>The number of envelopes that occupy the <see cref="PublishWindow"/>.</summary>
    public int InFlight { get; private set; }

    /// <summary>The envelopes that a responsive receiver has yet to acknowledge, without chunks.</summary>
    public (int Envelopes, int Bytes) ReceiverBacklog { get; private set; }

    /// <summary>The number of envelopes from leaves with unserved subtrees.</summary>
    public int PendingFromLeaves { get; private set; }

    /// <summary>Records that this peer has acknowledged a message to a leaf, which will not send it again.</summary>
    public void TakeOverFromLeaf(HeldMessage held)
    {
        if (held.ForwardingState is not TreeMessage { OpenSubtreeCount: > 0, IsPendingFromLeaf: false } message)
            return;

        message.IsPendingFromLeaf = true;
        PendingFromLeaves++;
    }

    /// <summary>Records that this peer has published a message. Chunks of large messages do not occupy the publish window.</summary>
    public void OnPublished(TreeMessage message)
    {
        message.IsOwnUnacknowledged = true;
        message.IsOwnUnconfirmed = !message.Held.IsOwnHousekeeping;
        message.IsOwnInFlight = message.IsInReceiverBacklog = !message.Held.IsChunk;
        message.IsInChunkWindow = message.Held.IsChunk;
        Unacknowledged += message.Held.Count;
        if (message.Held.IsChunk)
            return;

        InFlight++;
        ReceiverBacklog = (ReceiverBacklog.Envelopes + 1, ReceiverBacklog.Bytes + message.Held.Length);
        if (message.IsOwnUnconfirmed)
            _unconfirmed.Add(message.Held.Count, message.Held.Length);
    }

    /// <summary>Releases a message's slot in the publish window once enough subtrees have acknowledged it or are unresponsive.</summary>
    /// <param name="message">Any message that this peer forwards.</param>
    /// <param name="hasAnswered">Whether a subtree has just answered.</param>
    /// <param name="now">The current time.</param>
    public void OnProgress(TreeMessage message, bool hasAnswered, Instant now)
    {
        if (hasAnswered)
            Settle(message, isConfirmed: true);

        // If a chunk goes to several peers, one that has crashed must not hold up the next chunks.
        if (message is { IsInChunkWindow: true, IsOwnUnconfirmed: false, ExpectedAcks: 0 })
            ReleaseChunk(message, now);
        if (!message.IsInReceiverBacklog)
            return;

        var expected = message.ExpectedAcks;
        if (expected == 0)
        {
            message.IsInReceiverBacklog = false;
            ReceiverBacklog = (ReceiverBacklog.Envelopes - 1, ReceiverBacklog.Bytes - message.Held.Length);
        }

        // A majority of the subtrees is enough for the window, so that a few slow peers make no difference to it.
        if (!message.IsOwnInFlight || 2 * expected >= message.Subtrees.Count)
            return;

        if (hasAnswered)
            _window.OnAcknowledged(message.Held.ReceivedAt, now, InFlight);
        message.IsOwnInFlight = false;
        InFlight--;
    }

    /// <summary>Records that all subtrees of a message are served or given up.</summary>
    public void OnAllServed(TreeMessage message, Turn turn)
    {
        if (message.IsPendingFromLeaf)
            PendingFromLeaves--;

        message.IsPendingFromLeaf = false;
        if (!message.IsOwnUnacknowledged)
            return;

        message.IsOwnUnacknowledged = false;
        Unacknowledged -= message.Held.Count;
        if (message is { IsOwnUnconfirmed: true, IsRefused: false } && _offline.TryKeep(message.Held, turn))
        {
            LeaveToBacklog(message);
            return;
        }

        if (message.IsInChunkWindow)
            ReleaseChunk(message, turn.Now);

        Settle(message, isConfirmed: false);
    }

    /// <summary>The backlog counts the message from now on.</summary>
    private void LeaveToBacklog(TreeMessage message)
    {
        if (!message.Held.IsChunk)
            _unconfirmed.Remove(message.Held.Count, message.Held.Length);

        message.IsOwnUnconfirmed = false;
        message.IsInChunkWindow = false;
    }

    private void ReleaseChunk(TreeMessage chunk, Instant now)
    {
        chunk.IsInChunkWindow = false;
        _chunks.OnHandedOver(chunk.Held, isGivenUp: chunk.IsOwnUnconfirmed, now);
    }

    /// <summary>One acknowledgement is enough: repair can spread the message from there.</summary>
    private void Settle(TreeMessage message, bool isConfirmed)
    {
        if (message.IsOwnUnconfirmed && !message.Held.IsChunk)
            _unconfirmed.Settle(message.Held.Count, message.Held.Length, isConfirmed);

        message.IsOwnUnconfirmed = false;
    }
}
