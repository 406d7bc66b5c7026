using System.Net;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport.DotNetty;
using HyperToken.Relay.Admin;
using HyperToken.Seeds;
using HyperToken.Storage;

namespace HyperToken.Node.Peer;

/// <summary>The validated options of <c>hypertoken peer</c>, which <c>relay</c> shares.</summary>
internal sealed record PeerSettings
{
    /// <summary>The address to listen at; port 0 picks a free one.</summary>
    public required IPEndPoint Listen { get; init; }

    /// <summary>The bootstrap peers, through which to join.</summary>
    public required SeedOptions Seeds { get; init; }

    /// <summary>The address advertised to other peers; null for that of <see cref="Listen"/>.</summary>
    public string? Advertise { get; init; }

    /// <summary>The folder of <c>--folder</c>, or null.</summary>
    public PeerFolder? Folder { get; init; }

    /// <summary>The file with the peer's private key; null for a new key.</summary>
    public string? KeyPath { get; init; }

    /// <summary>The display name of this process.</summary>
    public required string Name { get; init; }

    /// <summary>The admin endpoint; null for none.</summary>
    public AdminSettings? Admin { get; init; }

    /// <summary>The address to listen on for pbm (Petabridge.Cmd); null for none.</summary>
    public IPEndPoint? Pbm { get; init; }

    /// <summary>Whether the peer is a node of an Akka cluster.</summary>
    public bool IsInCluster { get; init; }

    /// <summary>The certificates of <c>--cluster-tls</c>, or null.</summary>
    public DotNettySslSetup? ClusterTls { get; init; }

    /// <summary>The actor system's name.</summary>
    public required string SystemName { get; init; }

    /// <summary>The actor system's configuration.</summary>
    public required Config Config { get; init; }

    /// <summary>The lowest level that is logged, in lower case.</summary>
    public required string LogLevel { get; init; }

    /// <summary>The file of <c>--config</c>, or null.</summary>
    public string? ConfigPath { get; init; }

    /// <summary>Reads the same options and files again.</summary>
    public required Func<PeerSettings> ReadAgain { get; init; }

    /// <exception cref="UsageException">Akka.Remote finds no usable certificate.</exception>
    public ActorSystem CreateSystem()
    {
        if (ClusterTls is null)
            return ActorSystem.Create(SystemName, Config);

        try
        {
            return ActorSystem.Create(SystemName, BootstrapSetup.Create().WithConfig(Config).And(ClusterTls));
        }
        catch (AggregateException failed) when (failed.Flatten().InnerException is ConfigurationException wrong)
        {
            throw new UsageException($"--cluster-tls: {wrong.Message}");
        }
    }
}
