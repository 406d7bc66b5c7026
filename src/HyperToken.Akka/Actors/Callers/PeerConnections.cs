using System.Security.Authentication;
using Akka.Actor;
using Akka.Event;
using HyperToken.Configuration;
using HyperToken.Links;
using HyperToken.Links.Channels;
using HyperToken.Links.Tls;
using HyperToken.Overlay.Identity;

namespace HyperToken.Peers;

/// <summary>Authenticates the connections that listeners accept, and hands them to a peer's transport. Any thread may call it.</summary>
internal sealed class PeerConnections(HyperTokenPeer peer)
{
    private ILoggingAdapter Log => Logging.GetLogger(peer.Extension.System, typeof(HyperTokenPeer));

    /// <summary>
    /// Opens TLS on a TCP connection that another peer has dialled. Returns null if that fails, and closes the connection.
    /// </summary>
    public async Task<TlsChannel?> AcceptTlsAsync(Stream connection, string remoteName, CancellationToken deadline)
    {
        try
        {
            return await peer.Authentication.Tls.OpenAsync(connection, remoteName, isDialler: false, deadline).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is AuthenticationException or OperationCanceledException)
        {
            LogRefusal(remoteName, failure.GetBaseException());
            return null;
        }
    }

    /// <summary>Runs the handshake on a connection that another peer has opened, and makes a link of it.</summary>
    /// <returns>The link's channel and the remote id. If the handshake fails, closes the connection and returns null.</returns>
    public async Task<(IByteChannel Channel, PeerId Remote)?> AcceptAsync(IByteChannel connection, CancellationToken deadline)
    {
        try
        {
            var (channel, remote) = await peer.Authentication.RunAsync(connection, isDialler: false, expected: null, deadline)
                .ConfigureAwait(false);
            HandOver(new TransportActor.InboundChannel(channel, remote), channel);
            return (channel, remote);
        }
        catch (Exception failure) when (failure is DialException or OperationCanceledException or IOException or InvalidOperationException)
        {
            LogRefusal(connection.RemoteName, failure);
            return null;
        }
    }

    /// <summary>Moves the link to a peer onto a better connection, which this peer has dialled.</summary>
    public void MoveLink(IByteChannel channel, PeerId proven) => HandOver(new TransportActor.MoveLink(channel, proven), channel);

    /// <summary>Closes a channel from <see cref="AcceptAsync"/> gracefully, because its server is about to stop.</summary>
    public void HangUp(IByteChannel channel) => peer.Actor.Tell(new TransportActor.HangUp(channel), ActorRefs.NoSender);

    /// <summary>Applies new network secrets and allowed peers, and closes the links that they do not admit.</summary>
    public void ReloadAdmission(HyperTokenSettings settings) => Revoke(peer.Authentication.Admission.Reload(settings));

    /// <summary>Closes the links to strangers, and refuses new ones. See <see cref="Admission.RefuseStrangers"/>.</summary>
    public void RefuseStrangers(bool evenIfDialled) => Revoke(peer.Memory.Authentication?.Admission.RefuseStrangers(evenIfDialled) ?? []);

    private void Revoke(IByteChannel[] channels)
    {
        foreach (var channel in channels)
            peer.Actor.Tell(new TransportActor.Revoke(channel), ActorRefs.NoSender);
    }

    private void HandOver(object message, IByteChannel channel)
    {
        peer.Actor.Tell(message, ActorRefs.NoSender);

        // A stopped peer never gets the message, so nobody else would release the connection.
        if (peer.Stopped.IsCancellationRequested)
            channel.ReleaseConnection();
    }

    private void LogRefusal(string remoteName, Exception failure)
    {
        if (failure is DialException { IsTwin: true })
            peer.Extension.LimitLog.WarnOfDuplicateKey(failure.Message);
        else if (failure is DialException { NeedsOperator: true })
            peer.Extension.LimitLog.WarnOf(nameof(LogRefusal), failure.Message);
        else
            Log.Debug("Peer {Peer} has refused a connection from {Remote}: {Cause}", peer.Id.ShortId, remoteName, failure.Message);
    }
}
