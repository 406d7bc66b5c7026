using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;
using HyperToken.Topics;

namespace HyperToken.Clustering;

/// <summary>Carries out <see cref="PublishWithAck"/>: it holds an object until its topic has a subscriber, and tells the sender the outcome.</summary>
/// <param name="topics">Knows the subscribers.</param>
/// <param name="maxWaiting">The most objects that may wait for one topic.</param>
/// <param name="route">Sends an object, and returns whether it is on its way.</param>
internal sealed class PatientPublisher(HyperTokenTopics topics, int maxWaiting, Func<PublishWithAck, IActorRef, Task<bool>> route)
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, List<Waiting>> _waiting = [];

    public void Publish(PublishWithAck publish, IActorRef sender)
    {
        lock (_lock)
        {
            if (_waiting.TryGetValue(publish.Topic, out var waiting))
            {
                waiting.Add(new Waiting(publish, sender, Environment.TickCount64));
                return;
            }

            _waiting.Add(publish.Topic, [new Waiting(publish, sender, Environment.TickCount64)]);
        }

        _ = WorkOffAsync(publish.Topic);
    }

    private async Task WorkOffAsync(string topic)
    {
        try
        {
            while (true)
            {
                var subscribers = await topics.SubscribersAsync(topic).ConfigureAwait(false);
                var (heard, failed, isLast) = Take(topic, publish => subscribers.Any(each => !publish.SendOneMessageToEachGroup || each.Group is not null));
                failed.ForEach(each => each.Answer(PublishFailReason.Timeout));
                heard.ForEach(each => _ = RouteAsync(each));
                if (isLast)
                    return;

                await Task.Delay(LookInterval).ConfigureAwait(false);
            }
        }
        catch (Exception stopped) when (stopped is PeerUnavailableException or AskTimeoutException or ArgumentException)
        {
            var (rest, _, _) = Take(topic, static _ => true);
            rest.ForEach(each => each.Answer(PublishFailReason.MediatorShuttingDown));
        }
    }

    private async Task RouteAsync(Waiting waiting) =>
        waiting.Answer(await route(waiting.Publish, waiting.Sender).ConfigureAwait(false) ? null : PublishFailReason.Timeout);

    /// <summary>Takes the objects that have subscribers now, and those that cannot wait any longer.</summary>
    private (List<Waiting> Heard, List<Waiting> Failed, bool IsLast) Take(string topic, Func<PublishWithAck, bool> isHeard)
    {
        lock (_lock)
        {
            var all = _waiting[topic].ToLookup(each => isHeard(each.Publish));
            var rest = all[false].Where(each => !each.IsOverdue).TakeLast(maxWaiting).ToList();
            if (rest.Count == 0)
                _waiting.Remove(topic);
            else
                _waiting[topic] = rest;

            return ([.. all[true]], [.. all[false].Except(rest)], rest.Count == 0);
        }
    }

    private sealed class Waiting(PublishWithAck publish, IActorRef sender, long since)
    {
        public PublishWithAck Publish => publish;

        public IActorRef Sender => sender;

        public bool IsOverdue => Environment.TickCount64 - since > publish.Timeout.TotalMilliseconds;

        public void Answer(PublishFailReason? failure) =>
            sender.Tell(failure is { } reason ? new PublishFailed(publish, reason) : new PublishSucceeded(publish), ActorRefs.NoSender);
    }
}
