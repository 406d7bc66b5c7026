using Akka.Actor;
using Akka.Configuration;
using HyperToken.Actors;
using HyperToken.Node.Reporting;
using HyperToken.Overlay.Identity;
using HyperToken.Runtime;
using HyperToken.Seeds;

namespace HyperToken.Node.Transient;

/// <summary>Joins a network as a leaf for the work of one verb, and leaves it again.</summary>
/// <param name="seeds">The peers or relays through which to join.</param>
/// <param name="config">The actor system's configuration.</param>
internal sealed class TransientPeer(SeedOptions seeds, Config config)
{
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(30);

    private string _lastFailure = "none of the peers after --join has accepted this one.";
    private bool _isInNetwork;

    /// <summary>Joins the network, runs a verb's work and leaves. Reports a network that is unavailable.</summary>
    /// <returns>An <see cref="ExitCode"/>.</returns>
    public async Task<int> RunAsync(Func<HyperTokenPeer, Task<int>> work, TextWriter error, CancellationToken stop)
    {
        try
        {
            return await JoinAndRunAsync(work, error, stop);
        }
        catch (NetworkUnavailableException failed)
        {
            await error.WriteLineAsync($"hypertoken: {failed.Message.ReplaceLineEndings(" ")}");
            return ExitCode.Failure;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return ExitCode.Interrupted;
        }
    }

    /// <summary>Joins the channel of <c>--channel</c>. Returns null if there is none.</summary>
    public static async Task<ChannelSeat?> JoinChannelAsync(
        HyperTokenPeer peer, string? name, IRecipient? recipient, CancellationToken stop)
    {
        try
        {
            return name is null ? null : await peer.Channels.JoinForOperatorAsync(name, recipient, stop);
        }
        catch (PeerBusyException refused)
        {
            throw new NetworkUnavailableException($"the channel cannot be joined: {Printable.Of(refused.Message)}");
        }
    }

    private async Task<int> JoinAndRunAsync(Func<HyperTokenPeer, Task<int>> work, TextWriter error, CancellationToken stop)
    {
        // A peer without an address is a leaf, so no other peer depends on it during its short life.
        using var keys = KeyPair.Generate();
        using var system = ActorSystem.Create("hypertoken", config);
        var peer = await system.HyperToken()
            .StartPeerAsync(new PeerOptions { Keys = keys, Settings = system.HyperToken().Settings.WithoutLogFile });
        try
        {
            // The keeper outlives the join, and joins again if the peer loses its neighbours during its work.
            await using var seedKeeper = await SeedKeeper.StartAsync(peer, seeds with { Report = each => OnSeedEvent(each, error) });
            return await HasJoinedAsync(seedKeeper, stop)
                ? await work(peer)
                : throw new NetworkUnavailableException($"the network cannot be joined: {_lastFailure}");
        }
        catch (Exception failed) when (failed is PeerUnavailableException or AskTimeoutException)
        {
            throw new NetworkUnavailableException($"the network did not answer: {failed.Message}");
        }
        finally
        {
            // The result is valid even if leaving fails.
            await peer.LeaveAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Reports each outage once, because the work may wait for seconds before it fails.</summary>
    private void OnSeedEvent(ISeedEvent seedEvent, TextWriter error)
    {
        _isInNetwork |= seedEvent is SeedJoined { Contacts: > 0 };
        if (seedEvent is not SeedFailed failed)
            return;

        _lastFailure = failed.Message;
        if (!_isInNetwork || failed.HasJoined)
            return;

        _isInNetwork = false;
        error.WriteLine($"hypertoken: the network is out of reach, and is tried again: {Printable.Of(failed.Message)}");
    }

    private static async Task<bool> HasJoinedAsync(SeedKeeper seedKeeper, CancellationToken stop)
    {
        try
        {
            return (await seedKeeper.Tried.WaitAsync(JoinTimeout, stop)).Contacts > 0;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }
}

/// <summary>The network could not be joined, or did not respond. The message says why.</summary>
internal sealed class NetworkUnavailableException(string message) : Exception(message);
