using System.Collections.Concurrent;
using Akka;
using Akka.Actor;
using Akka.Event;

namespace HyperToken.Stopping;

/// <summary>
/// Stops all peers, relays or dials in a single task of <see cref="CoordinatedShutdown"/>. Akka.NET never releases a task, and thousands
/// of them may start and stop, so they register here instead and are removed when they stop.
/// </summary>
internal sealed class ShutdownTask
{
    private readonly ConcurrentDictionary<object, Func<Task>> _stopActions = new();
    private readonly string _name;
    private readonly ILoggingAdapter _log;
    private readonly Lazy<Task<Done>> _stopping;

    /// <param name="system">The actor system.</param>
    /// <param name="phase">The phase of the shutdown in which the task runs; the phase also limits its time.</param>
    /// <param name="name">The task's name in Akka.NET's log.</param>
    public ShutdownTask(ActorSystem system, string phase, string name)
        : this(system, phase, lastPhase: phase, name)
    {
    }

    /// <summary>Creates a task that begins in one phase, and is awaited in that or a later one.</summary>
    public ShutdownTask(ActorSystem system, string firstPhase, string lastPhase, string name)
    {
        _name = name;
        _log = Logging.GetLogger(system, typeof(ShutdownTask));
        _stopping = new Lazy<Task<Done>>(StopAllAsync);
        var shutdown = CoordinatedShutdown.Get(system);
        shutdown.AddTask(lastPhase, name, () => _stopping.Value);
        if (firstPhase == lastPhase)
            return;

        shutdown.AddTask(firstPhase, name, () =>
        {
            _ = _stopping.Value;
            return Task.FromResult(Done.Instance);
        });
    }

    public bool HasBegun => _stopping.IsValueCreated;

    /// <summary>The running owners.</summary>
    public ICollection<object> Owners => _stopActions.Keys;

    /// <summary>Registers an owner until it stops.</summary>
    /// <param name="owner">The peer, relay or dial.</param>
    /// <param name="stop">Stops the owner gracefully.</param>
    /// <param name="stopped">Cancelled when the owner has stopped.</param>
    public void Add(object owner, Func<Task> stop, CancellationToken stopped)
    {
        _stopActions[owner] = stop;
        stopped.UnsafeRegister(key => _stopActions.TryRemove(key!, out _), owner);
    }

    /// <summary>Stops all registered owners. It may be called before their phase.</summary>
    public async Task<Done> StopAllAsync()
    {
        await Task.WhenAll(_stopActions.Values.Select(StopAsync)).ConfigureAwait(false);
        return Done.Instance;
    }

    /// <summary>Stops one owner. A failure is only logged, so that the rest still shut down gracefully.</summary>
    private async Task StopAsync(Func<Task> stop)
    {
        try
        {
            await stop().ConfigureAwait(false);
        }
        catch (PeerUnavailableException)
        {
            // The peer has already stopped.
        }
        catch (Exception failure)
        {
            _log.Warning(failure, "{Task}: a peer or relay did not shut down gracefully", _name);
        }
    }
}
