using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;

namespace HyperToken.Clustering;

/// <summary>Carries out <see cref="PublishWithAck"/>: it holds an object until its topic has a subscriber, and tells the sender the outcome.</summary>
/// <param name="maxWaiting">The most objects that may wait for one topic.</param>
/// <param name="route">Sends an object if somebody listens. Returns the number of nodes that get it, or null if it cannot be sent at all.</param>
internal sealed class PatientPublisher(int maxWaiting, Func<PublishWithAck, IActorRef, Task<int?>> route)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Topic, bool IsForGroups), List<Waiting>> _waiting = [];

    /// <summary>The task ends when the object is on its way, or has begun to wait.</summary>
    public async Task PublishAsync(PublishWithAck publish, IActorRef sender)
    {
        var waiting = new Waiting(publish, sender, Environment.TickCount64);
        if (TryJoinQueue(waiting) || await TrySendAsync(waiting).ConfigureAwait(false))
            return;

        lock (_lock)
        {
            if (!TryJoinQueue(waiting))
                _ = WorkOffAsync(waiting.Key, _waiting[waiting.Key] = [waiting]);
        }
    }

    private bool TryJoinQueue(Waiting waiting)
    {
        lock (_lock)
        {
            _waiting.GetValueOrDefault(waiting.Key)?.Add(waiting);
            return _waiting.ContainsKey(waiting.Key);
        }
    }

    /// <summary>Returns false if nobody listens.</summary>
    private async Task<bool> TrySendAsync(Waiting waiting)
    {
        var receivers = await route(waiting.Publish, waiting.Sender).ConfigureAwait(false);
        if (receivers != 0)
            waiting.Answer(receivers is null ? PublishFailReason.MediatorShuttingDown : null);

        return receivers != 0;
    }

    private async Task WorkOffAsync((string, bool) key, List<Waiting> queue)
    {
        for (var isSent = false; ;)
        {
            if (!isSent)
                await Task.Delay(RetryInterval).ConfigureAwait(false);

            Waiting oldest;
            lock (_lock)
            {
                if (isSent)
                    queue.RemoveAt(0);
                else
                    FailOverdue(queue);
                if (queue.Count == 0 && _waiting.Remove(key))
                    return;

                oldest = queue[0];
            }

            isSent = await TrySendAsync(oldest).ConfigureAwait(false);
        }
    }

    private void FailOverdue(List<Waiting> queue)
    {
        var failed = queue.Where((each, index) => each.IsOverdue || index < queue.Count - maxWaiting).ToHashSet();
        queue.RemoveAll(failed.Contains);
        foreach (var each in failed)
            each.Answer(PublishFailReason.Timeout);
    }

    private sealed class Waiting(PublishWithAck publish, IActorRef sender, long since)
    {
        public PublishWithAck Publish => publish;

        public IActorRef Sender => sender;

        public (string, bool) Key => (publish.Topic, publish.SendOneMessageToEachGroup);

        public bool IsOverdue => Environment.TickCount64 - since > publish.Timeout.TotalMilliseconds;

        public void Answer(PublishFailReason? failure) =>
            sender.Tell(failure is { } reason ? new PublishFailed(publish, reason) : new PublishSucceeded(publish), ActorRefs.NoSender);
    }
}
