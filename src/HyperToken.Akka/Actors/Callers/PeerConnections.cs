using System.Security.Authentication;
using Akka.Actor;
using Akka.Event;
using HyperToken.Common;
using HyperToken.Configuration;
using HyperToken.Overlay.Identity;
using HyperToken.Runtime;
using HyperToken.Transport;
using HyperToken.Transport.ByteStreams;
using HyperToken.Transport.Tls;

namespace HyperToken.Actors;

/// <summary>Authenticates the connections that listeners accept, and hands them to a peer's transport. Any thread may call it.</summary>
internal sealed class PeerConnections(
    PeerId self, PeerAuthentication? authentication, InProcessNetwork network, PeerRequester requester, LimitLog limitLog,
    Func<ILoggingAdapter> createLog)
{
    /// <summary>Proves the peer's id on its connections. Available only if the peer has a key.</summary>
    public PeerAuthentication Authentication => authentication!;

    /// <summary>Decides who may connect; null if the peer has no key.</summary>
    public Admission? Admission => authentication?.Admission;

    public bool HasLinks => Open.Any();

    public bool HasLinksToOtherSystems => Open.Any(open => open is StreamLink { IsInProcess: false });

    private IEnumerable<IPeerConnection> Open => network.TryFind(self, out var endpoint) ? endpoint.OpenConnections : [];

    /// <summary>
    /// Opens TLS on a TCP connection that another peer has dialled. Returns null if that fails, and closes the connection.
    /// </summary>
    public async Task<TlsByteStream?> AcceptTlsAsync(Stream connection, string remoteName, CancellationToken deadline)
    {
        try
        {
            return await Authentication.Tls.OpenAsync(connection, remoteName, isDialler: false, deadline).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is AuthenticationException or OperationCanceledException)
        {
            LogRefusal(remoteName, failure.GetBaseException());
            return null;
        }
    }

    /// <summary>Runs the handshake on a connection that another peer has opened, and makes a link of it.</summary>
    /// <returns>The link's stream and the remote id. If the handshake fails, closes the connection and returns null.</returns>
    public async Task<(IByteStream Stream, PeerId Remote)?> AcceptAsync(IByteStream connection, CancellationToken deadline)
    {
        try
        {
            var (stream, remote) = await Authentication.RunAsync(connection, isDialler: false, expected: null, deadline)
                .ConfigureAwait(false);
            HandOver(new TransportActor.InboundStream(stream, remote), stream);
            return (stream, remote);
        }
        catch (Exception failure) when (failure is DialException or OperationCanceledException or IOException or InvalidOperationException)
        {
            LogRefusal(connection.RemoteName, failure);
            return null;
        }
    }

    /// <summary>Moves the link to a peer onto a better connection, which this peer has dialled.</summary>
    public void MoveLink(IByteStream stream, PeerId proven) => HandOver(new TransportActor.MoveLink(stream, proven), stream);

    /// <summary>Closes a stream from <see cref="AcceptAsync"/> gracefully, because its server is about to stop.</summary>
    public void HangUp(IByteStream stream) => requester.Actor.Tell(new TransportActor.HangUp(stream), ActorRefs.NoSender);

    /// <summary>Applies the network's new names, secrets and allowed peers, and closes the links that they do not admit.</summary>
    public void ReloadAdmission(HyperTokenSettings settings) => Revoke(Authentication.Admission.Reload(settings));

    /// <summary>Closes the links to strangers, and refuses new ones. See <see cref="Admission.RefuseStrangers"/>.</summary>
    /// <returns>Whether there were such links.</returns>
    public bool RefuseStrangers()
    {
        var strangers = Admission?.RefuseStrangers() ?? [];
        Revoke(strangers);
        return strangers is not [];
    }

    private void Revoke(IByteStream[] streams)
    {
        foreach (var stream in streams)
            requester.Actor.Tell(new TransportActor.Revoke(stream), ActorRefs.NoSender);
    }

    private void HandOver(object message, IByteStream stream)
    {
        requester.Actor.Tell(message, ActorRefs.NoSender);

        // A stopped peer never gets the message, so nobody else would release the connection.
        if (requester.Stopped.IsCancellationRequested)
            stream.ReleaseConnection();
    }

    private void LogRefusal(string remoteName, Exception failure)
    {
        if (failure is DialException { IsTwin: true })
            limitLog.WarnOfDuplicateKey(failure.Message);
        else if (failure is DialException { NeedsOperator: true })
            limitLog.WarnOf(nameof(LogRefusal), failure.Message);
        else
            createLog().Debug(
                "Peer {Peer} has refused a connection from {Remote}: {Cause}", self.ShortId, remoteName, failure.Message);
    }
}
