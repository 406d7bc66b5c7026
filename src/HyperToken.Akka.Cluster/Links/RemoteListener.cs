using Akka.Actor;
using Akka.Cluster;
using HyperToken.Stopping;

namespace HyperToken.Clustering.Links;

/// <summary>
/// Accepts links from other nodes of the cluster for the peer of this one. Both sides prove their ids before the peer gets the link.
/// </summary>
internal sealed class RemoteListener : UntypedActor
{
    /// <summary>The name under which other nodes find this actor.</summary>
    public const string Name = "hypertoken-links";

    private readonly HyperTokenPeer _peer;
    private readonly DirectLinks? _direct;

    public RemoteListener(HyperTokenPeer peer, DirectLinks? direct)
    {
        _peer = peer;
        _direct = direct;
    }

    /// <summary>Returns the listener of a node, or null if no peer runs there.</summary>
    /// <remarks>Uses <c>Identify</c>, because a node without HyperToken would log a warning for any HyperToken message.</remarks>
    /// <exception cref="AskTimeoutException">The node did not answer within the limit.</exception>
    public static async Task<IActorRef?> FindAsync(ActorSystem system, Address node, TimeSpan timeout, CancellationToken stop) =>
        (await system.ActorSelection($"{node}/user/{Name}")
            .Ask<ActorIdentity>(new Identify(null), timeout, stop)
            .ConfigureAwait(false)).Subject;

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(static _ => Directive.Stop);

    protected override void PreStart()
    {
        Context.Watch(_peer.Actor);
        if (_direct is not null)
            Cluster.Get(Context.System).Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.MemberRemoved));
    }

    protected override void PostStop()
    {
        if (_direct is not null)
            Cluster.Get(Context.System).Unsubscribe(Self);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case OpenLink open:
                var link = _peer.Settings.Link;
                var stream = new RemoteByteStream(Sender.Path.Address, link.PipeBytes);
                var linksDirectly = open.LinksDirectly && _direct?.Port is not null;
                Context.ActorOf(
                    Props.Create<RemoteByteStreamActor>(stream, Sender, open, linksDirectly, link.KeepAlive).WithDeploy(Deploy.Local));
                _ = AcceptAsync(stream, linksDirectly);
                if (!open.LinksDirectly)
                    _direct?.LogNoDirectPort(stream.Node);
                break;
            case ClusterEvent.MemberRemoved removed:
                var grace = removed.HasExited() ? StopPhase.MaxStopTime(_peer.Settings) : TimeSpan.Zero;

                // When this node exits, it sees all members as removed. It keeps its links, so that its peer can announce that it leaves.
                if (!Cluster.Get(Context.System).IsTerminated)
                    _ = _direct!.CloseAsync(removed.Member.Address, grace);
                break;
            case Terminated:
                Context.Stop(Self);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private async Task AcceptAsync(RemoteByteStream stream, bool linksDirectly)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(_peer.Stopped);
        timeout.CancelAfter(_peer.Settings.Link.HandshakeTimeout);
        if (await _peer.Connections.AcceptAsync(stream, timeout.Token).ConfigureAwait(false) is (_, var remote) && linksDirectly)
            await _direct!.InviteAsync(stream, remote).ConfigureAwait(false);
    }
}
