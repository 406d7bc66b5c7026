using Akka.Actor;

namespace HyperToken.Facade;

/// <summary>Ties a registration to the life of an actor.</summary>
internal static class ActorEnd
{
    /// <summary>Disposes a registration when an actor stops. Cancelling <paramref name="ended"/> ends the watch.</summary>
    public static void DisposeWith(IActorRef actor, IDisposable registration, CancellationToken ended) =>
        _ = actor.WatchAsync(ended).ContinueWith(_ => registration.Dispose(), TaskScheduler.Default);
}
