using System.Collections.Concurrent;
using Akka.Actor;

namespace HyperToken.Node.Up;

/// <summary>
/// Crashes peers as a power cut does: they stop responding, and their links close only much later. A plain kill closes the links at once,
/// so the others avoid the dead peers before any broadcast needs a failover.
/// </summary>
internal sealed class SilentCrashes : IAsyncDisposable
{
    private static readonly TimeSpan UntilLinksClose = TimeSpan.FromMinutes(1);

    private readonly CancellationTokenSource _ending = new();
    private readonly ConcurrentBag<Task> _kills = [];

    public void Crash(HyperTokenPeer peer)
    {
        ((IInternalActorRef)peer.Actor).Suspend();
        _kills.Add(KillLaterAsync(peer));
    }

    /// <summary>Kills the suspended peers now, because the actor system's shutdown would wait for them to leave.</summary>
    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await Task.WhenAll(_kills);
        _ending.Dispose();
    }

    private async Task KillLaterAsync(HyperTokenPeer peer)
    {
        await Task.Delay(UntilLinksClose, _ending.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // KillAsync sends ordinary messages, which a suspended actor does not read.
        ((IInternalActorRef)peer.Actor).Stop();
        await peer.Actor.WatchAsync();
    }
}
