using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using HyperToken.Clustering;
using HyperToken.Inspection;
using HyperToken.Listeners.Overlay;
using HyperToken.Node.Reload;
using HyperToken.Node.Reporting;
using HyperToken.Node.Scheduling;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Relay.Admin;
using HyperToken.Seeds;

namespace HyperToken.Node.Peer;

/// <summary>The startup and shutdown steps that <c>peer</c> and <c>relay</c> share. An unusable port or file is a usage error.</summary>
internal static class PeerSetup
{
    public const string ClaimsNeedKeyError =
        "--claims needs --key FILE: a peer keeps the claims that are closest to its id, so it must have the same id after a restart.";

    private static readonly TimeSpan ClusterLeaveTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Starts the peer.</summary>
    /// <exception cref="UsageException">A claims file is configured without a key file.</exception>
    public static async Task<HyperTokenPeer> StartAsync(PeerSettings settings, ActorSystem system, PeerOptions options)
    {
        // A peer without an address is a leaf, which keeps no claims.
        if (settings.KeyPath is null && options.Address is not null && system.HyperToken().Settings.ClaimsFile is not null)
            throw new UsageException(ClaimsNeedKeyError);

        if (settings.IsInCluster && Cluster.Get(system) is var cluster && cluster.Settings.SeedNodes.All(cluster.SelfAddress.Equals))
            system.Log.Warning(
                "This node knows no other seed node, so after a restart it begins a second cluster. "
                + "Give every node the same --cluster-seed options: this node first, then one or two others.");

        options = options with { LearnsAddress = settings.Advertise is null && !settings.IsInCluster };
        var peer = await (settings.IsInCluster ? ClusterPeer.StartPeerAsync(system, options) : system.HyperToken().StartPeerAsync(options));
        _ = IdleGarbageCollector.RunAsync(peer.Stopped);

        // The listener already serves /ready, so mark the peer as not ready until it has tried to join.
        if (settings.IsInCluster || settings.Seeds is { Sources.Count: > 0 } or { ContactsPath: not null })
            peer.LifeCycle.SetCondition(ConditionSource.Bootstrap, SeedKeeper.NotTriedYet, blocksReadiness: true);

        return peer;
    }

    /// <summary>
    /// The address at which others connect to a peer. It leaves out the part after a #, which only members of the same cluster need.
    /// </summary>
    public static string AddressOf(HyperTokenPeer peer) => peer.Contact.Address.Split('#')[0];

    /// <summary>Leaves the network gracefully, if the peer is still running.</summary>
    public static async Task LeaveAsync(HyperTokenPeer peer)
    {
        try
        {
            if (!peer.Stopped.IsCancellationRequested)
                await peer.LeaveAsync();
        }
        catch (PeerUnavailableException)
        {
            // A node that leaves its cluster, or is downed, stops its peer at the same time.
        }
    }

    /// <summary>In a cluster, terminates the actor system, which leaves the cluster so that no other node waits for this one.</summary>
    public static async Task StopAsync(PeerSettings settings, ActorSystem system)
    {
        if (settings.IsInCluster)
            await system.Terminate().WaitAsync(ClusterLeaveTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Creates and locks the peer's folder. Returns the lock, or null if there is no folder.</summary>
    public static IDisposable? OpenFolder(PeerSettings settings)
    {
        try
        {
            return settings.Folder?.Open();
        }
        catch (IOException unusable)
        {
            throw new UsageException($"--folder: {unusable.Message}");
        }
    }

    /// <summary>Reads the peer's key from its file, or generates one.</summary>
    public static KeyPair OpenKeys(PeerSettings settings, EventWriter output) =>
        OpenKeys(settings.KeyPath, message => output.Report(new PeerWarningEvent(message)));

    /// <summary>Reads a key from its file, or generates one.</summary>
    /// <param name="path">The file, which is created if it does not exist; null for a new key.</param>
    /// <param name="warn">Called if other users can read the file and its permissions cannot be restricted.</param>
    public static KeyPair OpenKeys(string? path, Action<string> warn)
    {
        try
        {
            return path is null ? KeyPair.Generate() : KeyFile.LoadOrCreate(path, warn);
        }
        catch (KeyFileException wrong)
        {
            throw new UsageException(wrong.Message);
        }
        catch (Exception refused) when (KeyImport.IsInvalidKey(refused))
        {
            throw new UsageException($"This system cannot make a key for ECDSA on the curve P-256, which a peer needs: {refused.Message}");
        }
    }

    public static async Task<TListener> ListenAsync<TListener>(PeerSettings settings, Func<IPEndPoint, Task<TListener>> listen)
    {
        try
        {
            return await listen(settings.Listen);
        }
        catch (Exception unusable) when (unusable is IOException or SocketException)
        {
            throw new UsageException(
                $"--listen {settings.Listen} cannot be used: {unusable.GetBaseException().Message}. "
                + "Name an address of this machine and a free port; port 0 picks one.");
        }
    }

    /// <summary>The address that the peer advertises at its start.</summary>
    /// <param name="settings">The options. An explicit advertised address takes precedence.</param>
    /// <param name="listener">Where the peer listens.</param>
    /// <param name="scheme">How others connect: ws or wss.</param>
    public static string AdvertisedAddress(PeerSettings settings, IPEndPoint listener, string scheme) =>
        settings.Advertise ?? ListenerAddress.UrlOf(listener, scheme);

    /// <summary>Warns if the peer listens on all interfaces and cannot find an address to advertise.</summary>
    public static void WarnAboutListenAddress(PeerSettings settings, HyperTokenPeer peer, EventWriter output)
    {
        var learnsAddress = peer.Settings.Peer is { LocalAddress: not null, ChecksReachability: true };
        var lacksAddress = AddressNetwork.IsWildcard(settings.Listen.Address) && ListenerAddress.FindSingle() is null;
        if (settings.Advertise is null && !learnsAddress && lacksAddress)
            output.Report(
                new PeerWarningEvent(
                    $"other machines cannot connect to {settings.Listen.Address}; "
                    + "use --advertise to name the address at which they reach this one."));
    }

    /// <summary>Joins the network, and joins again whenever the peer is alone.</summary>
    public static async Task<SeedKeeper> JoinAsync(PeerSettings settings, ActorSystem system, HyperTokenPeer peer, EventWriter output)
    {
        try
        {
            var sources = settings.IsInCluster ? [.. settings.Seeds.Sources, new ClusterMembers(system)] : settings.Seeds.Sources;
            return await SeedKeeper.StartAsync(
                peer, settings.Seeds with { Sources = sources, Report = seedEvent => output.Report(EventOf(seedEvent)) });
        }
        catch (SeedException wrong)
        {
            throw new UsageException($"--contacts: {wrong.Message} Name a file that can be written.");
        }
    }

    /// <summary>Starts responding to the status requests of other peers, and opens the admin endpoint if one is configured.</summary>
    public static async Task<AdminServer?> OpenAdminAsync(
        PeerSettings settings, HyperTokenPeer peer, Reloader reloader, params IReadOnlyList<IInspectionQuery> extraQueries)
    {
        await NetworkStatus.StartAsync(peer, settings.Name);
        try
        {
            return settings.Admin is { } admin
                ? reloader.Admin = await AdminServer.StartAsync(
                    admin, peer, [new ClusterQuery(peer.Extension.System), reloader, .. extraQueries])
                : null;
        }
        catch (AdminSettingsException wrong)
        {
            throw new UsageException($"--admin: {wrong.Message}");
        }
    }

    /// <summary>
    /// Returns why a peer or relay stopped without Ctrl-C or another OS signal; null if an operator made it leave, for example through pbm.
    /// </summary>
    public static string? FailureOf(ActorSystem system, HyperTokenPeer peer) => CoordinatedShutdown.Get(system).ShutdownReason switch
    {
        CoordinatedShutdown.ClusterLeavingReason => null,
        CoordinatedShutdown.ClusterDowningReason => "the cluster has downed this node; restart it to join again.",
        null when peer.Stop.IsRequested => null,
        _ => "the peer has crashed too often and has stopped; the log says why.",
    };

    /// <summary>Reports how the run ended.</summary>
    /// <param name="failure">Why it failed; null if it did not.</param>
    /// <param name="output">Standard output.</param>
    /// <returns>An <see cref="ExitCode"/>.</returns>
    public static int ReportExit(string? failure, EventWriter output)
    {
        output.Report(failure is null ? new PeerLeftEvent() : new ErrorEvent(failure));
        return failure is null ? ExitCode.Success : ExitCode.Failure;
    }

    private static ProgramEvent EventOf(ISeedEvent seedEvent) => seedEvent switch
    {
        SeedJoined joined => new PeerJoinedEvent(joined.Address, joined.Contacts),
        SeedFailed failed => new SeedFailedEvent(failed.Message, Math.Round(failed.RetryAfter.TotalSeconds, 1), failed.HasJoined),
        _ => throw new ArgumentOutOfRangeException(nameof(seedEvent), seedEvent, "There is no such event."),
    };
}
