using System.Security.Authentication;
using Akka.Actor;
using Akka.Event;
using HyperToken.Configuration;
using HyperToken.Links;
using HyperToken.Links.Channels;
using HyperToken.Links.Tls;
using HyperToken.Overlay.Identity;

namespace HyperToken;

/// <content>The connections that listeners hand to the peer.</content>
public sealed partial class HyperTokenPeer
{
    /// <summary>Opens TLS on a TCP connection that another peer has dialled. Returns null if that fails, and closes the connection.</summary>
    internal async Task<TlsChannel?> AcceptTlsAsync(Stream connection, string remoteName, CancellationToken limit)
    {
        try
        {
            return await Authentication.Tls.OpenAsync(connection, remoteName, isDialler: false, limit).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is AuthenticationException or OperationCanceledException)
        {
            LogRefusal(remoteName, failure.GetBaseException());
            return null;
        }
    }

    /// <summary>Runs the handshake on a connection that another peer has opened, and makes a link of it.</summary>
    /// <returns>The link's channel and the remote id. If the handshake fails, closes the connection and returns null.</returns>
    internal async Task<(IByteChannel Channel, PeerId Remote)?> AcceptAsync(IByteChannel connection, CancellationToken limit)
    {
        try
        {
            var (channel, remote) = await Authentication.RunAsync(connection, isDialler: false, expected: null, limit).ConfigureAwait(false);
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
    internal void MoveLink(IByteChannel channel, PeerId proven) => HandOver(new TransportActor.MoveLink(channel, proven), channel);

    /// <summary>Closes a channel from <see cref="AcceptAsync"/> gracefully, because its server is about to stop.</summary>
    internal void HangUp(IByteChannel channel) => Actor.Tell(new TransportActor.HangUp(channel), ActorRefs.NoSender);

    /// <summary>Applies new network secrets and allowed peers, and closes the links that they do not admit.</summary>
    internal void ReloadAdmission(HyperTokenSettings settings)
    {
        foreach (var channel in Authentication.Admission.Reload(settings))
            Actor.Tell(new TransportActor.Revoke(channel), ActorRefs.NoSender);
    }

    private void HandOver(object message, IByteChannel channel)
    {
        Actor.Tell(message, ActorRefs.NoSender);
        if (_stopped.IsCancellationRequested)
            channel.Finish();
    }

    private void LogRefusal(string remoteName, Exception failure)
    {
        if (failure is DialException { IsTwin: true })
            Extension.Limits.WarnOfTwin(failure.Message);
        else if (failure is DialException { NeedsOperator: true })
            Extension.Limits.WarnOf(nameof(LogRefusal), failure.Message);
        else
            Logging.GetLogger(Extension.System, typeof(HyperTokenPeer)).Debug("Peer {Peer} has refused a connection from {Remote}: {Cause}", Id.ShortId, remoteName, failure.Message);
    }
}
