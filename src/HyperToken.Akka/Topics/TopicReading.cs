using System.Runtime.CompilerServices;
using Akka;
using Akka.Streams.Dsl;
using HyperToken.Topics;

namespace HyperToken;

/// <summary>Further ways to read a topic, on top of <see cref="ITopics.ReadAsync"/>.</summary>
public static class TopicReading
{
    /// <summary>Reads the objects that are published to a topic or a pattern after the loop starts.</summary>
    /// <typeparam name="T">The type of the objects. Subtypes match too.</typeparam>
    public static IAsyncEnumerable<Confirmable<T>> ReadAsync<T>(
        this ITopics topics, string topic, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(topics);
        return topics.ReadAsync(topic, new SubscriptionOptions<T>(), cancellationToken);
    }

    /// <summary>
    /// The messages of <see cref="ITopics.ReadAsync"/> as a source. Set <see cref="SubscriptionOptions{T}.Concurrency"/> to the number of
    /// elements that the stream may hold before it confirms one.
    /// </summary>
    /// <typeparam name="T">The type of the objects. Subtypes match too.</typeparam>
    public static Source<Confirmable<T>, NotUsed> AsSource<T>(this ITopics topics, string topic, SubscriptionOptions<T> options)
    {
        ArgumentNullException.ThrowIfNull(topics);
        var messages = topics.ReadAsync(topic, options);
        return Source.From(() => Isolate(messages));
    }

    /// <summary>
    /// Keeps each message's tracing span out of the threads of the stream, which other streams share. Reading an item makes its span
    /// current, and an async method such as this one does not pass that change on to its caller.
    /// </summary>
    private static async IAsyncEnumerable<T> Isolate<T>(
        IAsyncEnumerable<T> items, [EnumeratorCancellation] CancellationToken stop = default)
    {
        await foreach (var item in items.WithCancellation(stop).ConfigureAwait(false))
            yield return item;
    }
}
