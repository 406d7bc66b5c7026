using Akka.Actor;
using Akka.Configuration;
using HyperToken.Overlay.Identity;
using HyperToken.Seeds;

namespace HyperToken.Node.Claims;

/// <summary>Joins a network for one request, and leaves it again.</summary>
/// <param name="seeds">The peers or relays through which to join.</param>
/// <param name="config">The actor system's configuration.</param>
internal sealed class TransientPeer(SeedOptions seeds, Config config)
{
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Joins the network, runs the request and leaves.</summary>
    /// <exception cref="NetworkUnavailableException">The peer could not join, or received no response.</exception>
    public async Task<TResponse> RequestAsync<TResponse>(Func<HyperTokenPeer, Task<TResponse>> request, CancellationToken stop)
    {
        // A peer without an address is a leaf, so no other peer depends on it during its short life.
        using var keys = KeyPair.Generate();
        using var system = ActorSystem.Create("hypertoken", config);
        var peer = await system.HyperToken()
            .StartPeerAsync(new PeerOptions { Keys = keys, Settings = system.HyperToken().Settings.WithoutLogFile });
        try
        {
            await JoinAsync(peer, stop);
            return await request(peer).WaitAsync(stop);
        }
        catch (Exception failed) when (failed is PeerUnavailableException or AskTimeoutException)
        {
            throw new NetworkUnavailableException($"the network did not answer: {failed.Message}");
        }
        finally
        {
            // The response is valid even if leaving fails.
            await peer.LeaveAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task JoinAsync(HyperTokenPeer peer, CancellationToken stop)
    {
        var lastFailure = "none of the peers after --join has accepted this one.";
        await using var seedKeeper = await SeedKeeper.StartAsync(peer, seeds with
        {
            Report = seedEvent => lastFailure = seedEvent is SeedFailed failed ? failed.Message : lastFailure,
        });
        try
        {
            var firstAttempt = await seedKeeper.Tried.WaitAsync(JoinTimeout, stop);
            if (firstAttempt.Contacts > 0)
                return;
        }
        catch (TimeoutException)
        {
            // The exception below reports the last join failure.
        }

        throw new NetworkUnavailableException($"the network cannot be joined: {lastFailure}");
    }
}

/// <summary>The network could not be joined, or did not respond. The message says why.</summary>
internal sealed class NetworkUnavailableException(string message) : Exception(message);
