using System.Net;
using HyperToken.Benchmarks.CutOff;
using HyperToken.MultiNode.Kit;
using HyperToken.Operations;
using HyperToken.Tests.Shared;

namespace HyperToken.MultiNode.Specs;

/// <summary>
/// A direct link is cut, as when a cable is pulled. The conductor cannot do that, so each node listens behind TCP proxies of its own.
/// </summary>
public sealed class DirectLinkCutSpec : ClusterSpec
{
    /// <summary>A node announces the direct port at which it listens, so its proxy needs the same port at another address.</summary>
    private const string Inside = "127.0.0.2";
    private readonly Nodes _nodes;

    public DirectLinkCutSpec() : this(new Nodes())
    {
    }

    private DirectLinkCutSpec(Nodes nodes) : base(nodes, typeof(DirectLinkCutSpec)) => _nodes = nodes;

    [MultiNodeFact]
    public async Task Every_message_should_arrive_once_after_the_cut_heals()
    {
        await using var proxies = new TcpProxies();
        proxies.MakeNewConnectionsCuttable();
        proxies.Add(new IPEndPoint(IPAddress.Parse(Inside), _nodes.RemotePort));
        proxies.Add(new IPEndPoint(IPAddress.Parse(Inside), _nodes.DirectPort));
        await JoinAllAsync();
        await HaveDirectLinkAsync();
        await PublishAsync(50);
        await UntilReceivedAsync(50, Roles);
        await EnterBarrierAsync("both have heard each other");

        var heal = proxies.Cut();
        await EnterBarrierAsync("the link is cut");
        await PublishAsync(50);
        await HaveLinksAsync([]);
        await EnterBarrierAsync("both have given the link up");
        await UntilReceivedAsync(50, Roles.Except([Myself]));
        await EnterBarrierAsync("nothing has crossed the cut");

        // The proxies reset their connections, so what was sent into the cut is lost, and has to be fetched.
        heal(false);
        await HaveDirectLinkAsync();
        await PublishAsync(50);
        await UntilReceivedAsync(150, Roles);
        await EnterBarrierAsync("nobody needs the proxies any more");
    }

    private Task HaveDirectLinkAsync() =>
        EventuallyAsync(async () => Assert.Equal("tcp", Assert.Single((await new PeerInspector(Peer.Peer).LinksAsync()).Links).Transport));

    private sealed class Nodes : MultiNodeConfig
    {
        public Nodes()
        {
            Role("first");
            Role("second");
            CommonConfig = $$"""
                {{QuickToNotice}}
                akka.remote.dot-netty.tcp { hostname = {{Inside}}, public-hostname = 127.0.0.1, port = {{RemotePort}} }
                hypertoken.link.cluster-port = {{DirectPort}}
                """;
        }

        public int RemotePort { get; } = Ports.Free();

        public int DirectPort { get; } = Ports.Free();
    }
}
