using System.Collections.Concurrent;
using Akka.Actor;
using HyperToken.Messaging.Subscribers;
using HyperToken.Messaging.Topics;
using HyperToken.Overlay;
using HyperToken.Runtime;

namespace HyperToken.TopicHosts;

/// <summary>Warns of plain subscribers that cannot keep up with their topic, and counts what they drop. Any thread may read it.</summary>
internal sealed class SlowSubscribers(PeerRuntime runtime) : IDropCounter
{
    /// <summary>
    /// Counting a mailbox takes a lock, so deliveries are sampled. The number is prime, so that alternating topics are all sampled.
    /// </summary>
    private const int SampleEvery = 61;

    private const int MailboxThreshold = 200;
    private const int MaxWatched = 64;

    /// <summary>The time for which a mailbox must grow to count as a backlog, and not just a burst.</summary>
    private static readonly TimeSpan GrowthInterval = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<ActorRefWithCell, Sample> _watched = new();
    private long _deliveries;
    private long _dropped;

    /// <summary>The number of objects that plain subscribers have dropped, because they were too slow or failed.</summary>
    public long Dropped => Interlocked.Read(ref _dropped);

    /// <summary>For each topic with a slow actor, the length of the longest mailbox.</summary>
    public IReadOnlyList<KeyValuePair<string, long>> MailboxLengths =>
    [
        .. _watched.Where(each => each.Value.IsSlow).GroupBy(
            each => each.Value.Topic,
            (topic, actors) => KeyValuePair.Create(topic, (long)actors.Max(each => each.Key.Underlying.NumberOfMessages))),
    ];

    /// <summary>Samples the mailbox lengths of an object's receivers. Only the topics' actor calls it.</summary>
    public void OnDelivered(string topic, ReadOnlySpan<IReceiver> receivers)
    {
        if (++_deliveries % SampleEvery != 0)
            return;

        foreach (var receiver in receivers)
        {
            if (receiver is ActorReceiver { Actor: ActorRefWithCell actor })
                Check(actor, topic, actor.Underlying.NumberOfMessages);
        }
    }

    public void OnStopped(IActorRef actor)
    {
        if (actor is ActorRefWithCell local)
            _watched.TryRemove(local, out _);
    }

    public void OnDropped(string topic, int bufferSize)
    {
        Interlocked.Increment(ref _dropped);
        runtime.LimitLog.WarnOf(
            nameof(OnDropped),
            $"A reader of '{topic}' is too slow, and drops objects: {bufferSize} wait for it. Give it a Name, " +
            "so that they wait in the log.");
    }

    public void OnGivenUp(string topic, string cause)
    {
        Interlocked.Increment(ref _dropped);
        runtime.LimitLog.WarnOf(
            nameof(OnGivenUp), $"A reader of '{topic}' drops an object, because only a Name or a Group can park one. {cause}");
    }

    private void Check(ActorRefWithCell actor, string topic, int length)
    {
        var now = runtime.Clock.Now;
        if (length < MailboxThreshold)
        {
            _watched.TryRemove(actor, out _);
        }
        else if (!_watched.TryGetValue(actor, out var before))
        {
            if (_watched.Count < MaxWatched)
                _watched[actor] = new Sample(topic, length, now, IsSlow: false);
        }
        else if (now - before.At >= GrowthInterval)
        {
            _watched[actor] = new Sample(topic, length, now, before.IsSlow || length > before.Length);
            if (length > before.Length)
                Warn(actor, topic, length);
        }
    }

    private void Warn(IActorRef actor, string topic, int length) => runtime.LimitLog.WarnOf(
        nameof(SlowSubscribers),
        $"{actor.Path} cannot keep up with topic '{topic}': its mailbox has grown to {length} messages, and has no limit. " +
        "Speed it up, or use a named subscription or ReadAsync, which are bounded.");

    private sealed record Sample(string Topic, int Length, Instant At, bool IsSlow);
}
