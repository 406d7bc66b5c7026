using Akka.Actor;

namespace HyperToken.Facade;

/// <summary>
/// Passes a reader's messages to an actor. A mailbox has no bound and gives nothing back, so the feed keeps it short, and a slow actor's
/// backlog stays in the reader.
/// </summary>
internal sealed class ActorFeed : IDisposable
{
    /// <summary>About how much may wait in the mailbox.</summary>
    private const int MaxBytes = 1 << 20;

    /// <summary>The memory that a message takes besides its payload.</summary>
    private const int MessageBytes = 256;

    /// <summary>A mailbox does not say when it has room again.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    private readonly CancellationTokenSource _stop = new();
    private readonly IActorRef _actor;

    private ActorFeed(IActorRef actor) => _actor = actor;

    /// <summary>The mailbox of an actor in another process cannot be counted. Akka.Remote's buffers are its backlog.</summary>
    private int Waiting => _actor is ActorRefWithCell local ? local.Underlying.NumberOfMessages : 0;

    public static ActorFeed Start<T>(TypedReader<T> reader, IActorRef actor)
    {
        var feed = new ActorFeed(actor);
        ActorEnd.DisposeWith(actor, feed, feed._stop.Token);
        _ = Task.Run(() => feed.RunAsync(reader));
        return feed;
    }

    public void Dispose() => _stop.Cancel();

    private async Task RunAsync<T>(TypedReader<T> reader)
    {
        try
        {
            await foreach (var received in reader.ReadAllAsync(Tell, _stop.Token).ConfigureAwait(false))
            {
                while ((long)Waiting * (MessageBytes + received.Body.Payload.Length) > MaxBytes)
                    await Task.Delay(PollInterval, _stop.Token).ConfigureAwait(false);

                Tell(received);
            }

            // The peer has stopped, so the actor need not be watched any longer.
            Dispose();
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The subscription or its actor has ended.
        }
    }

    private void Tell(object message) => _actor.Tell(message, ActorRefs.NoSender);
}
