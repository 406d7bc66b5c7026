using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
#if PETABRIDGE_CMD
using HyperToken.Commands;
#endif
using HyperToken.Node.Peer;
using HyperToken.Node.Reporting;

namespace HyperToken.Node.Pbm;

/// <summary>Starts the host that pbm connects to. No other file of the program uses the types of Petabridge.Cmd.</summary>
internal static class PbmHost
{
    /// <summary>Whether the program was built with <c>-p:PetabridgeCmd=true</c>.</summary>
    public static bool IsBuiltIn =>
#if PETABRIDGE_CMD
        true;
#else
        false;
#endif

    /// <summary>Overrides the host's address in a configuration, if an address is given.</summary>
    public static Config Configure(IPEndPoint? endpoint, Config config) => endpoint is null
        ? config
        : ConfigurationFactory.ParseString($$"""petabridge.cmd { host = "{{endpoint.Address}}", port = {{endpoint.Port}} }""")
            .WithFallback(config);

    /// <summary>Starts the host, if one is configured. It ends with the actor system.</summary>
    /// <exception cref="UsageException">The port is in use by now, for example by <c>--admin</c>.</exception>
    public static void Start(PeerSettings settings, ActorSystem system)
    {
        if (settings.Pbm is null)
            return;

        Probe(settings.Pbm);
#if PETABRIDGE_CMD
        var pbm = Petabridge.Cmd.Host.PetabridgeCmd.Get(system);
        pbm.RegisterCommandPalette(new HyperTokenCommands());
        if (settings.IsInCluster)
            pbm.RegisterClusterCommands(Petabridge.Cmd.Cluster.ClusterCommands.Instance);

        pbm.Start();
#endif
    }

    /// <summary>Reports the host's address, if there is a host.</summary>
    public static void Announce(IPEndPoint? endpoint, EventWriter output)
    {
        if (endpoint is not null)
            output.Report(new PbmEvent(endpoint.ToString()));
    }

    /// <summary>
    /// Binds the address briefly to test it. The host binds inside an actor, so its caller sees neither a failure nor the chosen port.
    /// </summary>
    /// <returns>The address, with a free port instead of 0.</returns>
    /// <exception cref="UsageException">The address cannot be used.</exception>
    public static IPEndPoint Probe(IPEndPoint endpoint)
    {
        try
        {
            using var listener = new TcpListener(endpoint);
            listener.Start();
            return (IPEndPoint)listener.LocalEndpoint;
        }
        catch (SocketException unusable)
        {
            throw new UsageException(
                $"--pbm {endpoint} cannot be used: {unusable.Message}. Name an address of this machine and a free port; port 0 picks one.");
        }
    }
}
