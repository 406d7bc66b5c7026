using Akka.Actor;
using Akka.Configuration;
using HyperToken.Overlay.Identity;
using HyperToken.Seeds;

namespace HyperToken.Node.Claims;

/// <summary>Joins a network for one request, and leaves it again.</summary>
/// <param name="seeds">The peers or relays through which to join.</param>
/// <param name="config">The actor system's configuration.</param>
internal sealed class NetworkVisit(SeedOptions seeds, Config config)
{
    private static readonly TimeSpan JoinLimit = TimeSpan.FromSeconds(30);

    /// <summary>Joins, asks and leaves.</summary>
    /// <exception cref="NoNetworkException">Nobody let the peer join, or it got no answer.</exception>
    public async Task<TAnswer> AskAsync<TAnswer>(Func<HyperTokenPeer, Task<TAnswer>> ask, CancellationToken stop)
    {
        // Without an address the peer is a leaf, so nobody relies on it in the short time that it is there.
        using var keys = KeyPair.Generate();
        using var system = ActorSystem.Create("hypertoken", config);
        var peer = await system.HyperToken().StartPeerAsync(new PeerOptions { Keys = keys, Settings = system.HyperToken().Settings.WithoutLogFile });
        try
        {
            await JoinAsync(peer, stop);
            return await ask(peer).WaitAsync(stop);
        }
        catch (Exception failed) when (failed is PeerUnavailableException or AskTimeoutException)
        {
            throw new NoNetworkException($"the network did not answer: {failed.Message}");
        }
        finally
        {
            // The answer counts even if the goodbye fails.
            await peer.LeaveAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task JoinAsync(HyperTokenPeer peer, CancellationToken stop)
    {
        var obstacle = "none of the peers after --join has accepted this one.";
        await using var keeper = await SeedKeeper.StartAsync(peer, seeds with
        {
            Report = happened => obstacle = happened is SeedFailed failed ? failed.Message : obstacle,
        });
        try
        {
            if ((await keeper.Tried.WaitAsync(JoinLimit, stop)).Contacts > 0)
                return;
        }
        catch (TimeoutException)
        {
            // The obstacle says why.
        }

        throw new NoNetworkException($"the network cannot be joined: {obstacle}");
    }
}

/// <summary>There is no network, or it did not answer. The message says why.</summary>
internal sealed class NoNetworkException(string message) : Exception(message);
