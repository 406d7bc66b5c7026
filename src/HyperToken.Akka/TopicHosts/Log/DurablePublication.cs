using HyperToken.FanOut;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Peer;
using HyperToken.Storage;

namespace HyperToken.TopicHosts;

/// <summary>An object for a durable topic. As with a <see cref="RoutedPublication"/>, its task returns 0 if no node gets it.</summary>
/// <param name="declaration">The declaration that covers the topic.</param>
/// <param name="own">The object.</param>
/// <param name="publishOrdinarily">Queues the object as for any other topic, without blocking.</param>
/// <param name="counts">Counts the object unless it is refused, so that a full topic does not look busy.</param>
internal sealed class DurablePublication(DurableDeclaration declaration, OwnObject own, Func<Task> publishOrdinarily, PublishCounts counts)
    : Publication<int>(TopicMessage.MessageType, own.Payload), IDurableCall
{
    public DurableDeclaration Declaration => declaration;

    public OwnObject Object => own;

    public (int Copies, TimeSpan Limit)? InFiles => RequiredDiskCopies;

    public bool IsCancelled => Cancellation.IsCancellationRequested;

    public bool HasResult => Task.IsCompleted;

    public int OtherCopies { get; set; }

    /// <summary>Publishes an object, and counts the nodes that have it.</summary>
    /// <param name="declaration">The declaration that covers the topic.</param>
    /// <param name="own">The object.</param>
    /// <param name="broadcast">Broadcasts and counts, if the topic turns out to be not durable yet.</param>
    /// <param name="counts">Counts the object unless it is refused.</param>
    /// <param name="queue">Queues the publication for the log.</param>
    public static async Task<ReachKnown> CountAsync(
        DurableDeclaration declaration, OwnObject own, Func<Task<ReachKnown>> broadcast, PublishCounts counts,
        Func<DurablePublication, Task> queue)
    {
        Task<ReachKnown>? broadcasting = null;
        var publication = new DurablePublication(declaration, own, () => broadcasting = broadcast(), counts);
        await queue(publication).ConfigureAwait(false);

        // Further replicas and the subscribers get the object later, so this count is never complete.
        return broadcasting is null
            ? new ReachKnown(Id: default, publication.OtherCopies, IsComplete: false)
            : await broadcasting.ConfigureAwait(false);
    }

    public override void Succeed(EnvelopeBody message, int sentTo) => Result.TrySetResult(sentTo);

    public void End(DurableOutcome outcome, string reason)
    {
        if (outcome is DurableOutcome.Accepted or DurableOutcome.NotDurableYet)
            counts.Add(declaration.Name);

        if (outcome == DurableOutcome.Accepted)
            Result.TrySetResult(declaration.Copies);
        else if (outcome == DurableOutcome.NotDurableYet)
            _ = FallBackAsync();
        else if (outcome == DurableOutcome.Cancelled)
            Cancel();
        else
            Fail(FailureOf(outcome, reason));
    }

    private static Exception FailureOf(DurableOutcome outcome, string reason) => outcome switch
    {
        DurableOutcome.Refused => new PeerBusyException(reason),
        DurableOutcome.TimedOut => new TimeoutException(reason),
        DurableOutcome.FileFailed => new LogFileException(reason),
        _ => new PeerUnavailableException(reason),
    };

    /// <summary>Queues the object before it first yields, so that objects stay in order.</summary>
    private async Task FallBackAsync()
    {
        try
        {
            var publishing = publishOrdinarily();
            await publishing.ConfigureAwait(false);
            Result.TrySetResult(publishing is Task<int> routed ? await routed.ConfigureAwait(false) : 1);
        }
        catch (OperationCanceledException)
        {
            Cancel();
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }
}
