using Akka.Actor;
using HyperToken.Configuration;
using HyperToken.Overlay.Identity;
using HyperToken.Stopping;
using HyperToken.Transport;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Clustering.Links;

/// <summary>Connects to the peers of other nodes of the cluster over Akka.Remote.</summary>
/// <param name="system">This node.</param>
/// <param name="authentication">Runs the handshake in which both peers prove their ids.</param>
/// <param name="settings">The limits of links.</param>
/// <param name="direct">Migrates links to direct connections; null if links stay on Akka.Remote.</param>
internal sealed class RemoteDialler(
    ExtendedActorSystem system, PeerAuthentication authentication, LinkSettings settings, DirectLinks? direct) : IDialler
{
    private static readonly TimeSpan ShutdownWait = TimeSpan.FromMilliseconds(500);

    private readonly ShutdownTask _openFinds = new(system, CoordinatedShutdown.PhaseBeforeActorSystemTerminate, "hypertoken-end-dials");

    /// <remarks>Declines a non-member whose address also has a WebSocket URL, so that another dialler uses that URL.</remarks>
    public bool CanDial(string address) => MemberAddress.NodeIn(address) is { } node && (IsMember(node) || address == node.ToString());

    public async Task<(IByteStream Stream, PeerId Remote)> DialAsync(string address, PeerId? expected, CancellationToken stop)
    {
        // Dial members only. Otherwise an attacker could make this node connect to any address over Akka.Remote.
        var node = MemberAddress.NodeIn(address)!;
        if (!IsMember(node))
            throw new DialException($"{node} is not a member of this cluster.");
        if (_openFinds.HasBegun)
            throw new DialException("This node is shutting down.");

        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(settings.HandshakeTimeout);
        try
        {
            var remote = await OpenAsync(node, deadline.Token).ConfigureAwait(false);
            var (stream, id) = await authentication.RunAsync(remote, isDialler: true, expected, deadline.Token).ConfigureAwait(false);
            _ = direct?.MigrateAsync(remote, id);
            return (stream, id);
        }
        catch (OperationCanceledException timedOut)
        {
            throw new DialException(
                $"{node} cannot be reached: it did not answer within {settings.HandshakeTimeout.TotalSeconds:0.#} s.", timedOut);
        }
    }

    private async Task<RemoteByteStream> OpenAsync(Address node, CancellationToken deadline)
    {
        var listener = await FindListenerAsync(node).WaitAsync(deadline).ConfigureAwait(false)
            ?? throw new DialException($"No HyperToken peer runs on {node} yet.") { IsMemberWithoutPeer = true };
        var stream = new RemoteByteStream(node, settings.PipeBytes);
        try
        {
            // The null argument is openRequest, which only an incoming link has.
            system.SystemActorOf(
                Props.Create<RemoteByteStreamActor>(
                    stream, listener, null, direct is not null, settings.KeepAlive).WithDeploy(Deploy.Local));
            await stream.Opened.WaitAsync(deadline).ConfigureAwait(false);
            return stream;
        }
        catch
        {
            stream.Close(LinkCloseReason.Gone);
            throw;
        }
    }

    /// <summary>
    /// Finds a node's <see cref="RemoteListener"/>. Keeps waiting after the dial is cancelled, as when the peer stops, and briefly holds up
    /// the end of the actor system. Otherwise the response would become a dead letter on one of the two nodes.
    /// </summary>
    private async Task<IActorRef?> FindListenerAsync(Address node)
    {
        using var deadline = new CancellationTokenSource(2 * settings.HandshakeTimeout);
        var finding = RemoteListener.FindAsync(system, node, Timeout.InfiniteTimeSpan, deadline.Token);
        _openFinds.Add(finding, () => Task.WhenAny(finding, Task.Delay(ShutdownWait)), deadline.Token);
        try
        {
            return await finding.ConfigureAwait(false);
        }
        finally
        {
            // This removes the find from the shutdown task.
            await deadline.CancelAsync().ConfigureAwait(false);
        }
    }

    private bool IsMember(Address node) => MemberAddress.IsMember(system, node);
}
