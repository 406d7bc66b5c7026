using Akka.Actor;
using Akka.Event;
using HyperToken.Configuration;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;
using HyperToken.Runtime;
using HyperToken.Transport;
using HyperToken.Transport.Sockets;

namespace HyperToken.Actors;

/// <summary>Dials back the neighbours that ask for it, and tells the operator where this peer can be dialled.</summary>
internal sealed class ReachabilityHost(
    Contact self, PeerMemory memory, PeerAuthentication? authentication, LinkSettings settings, PeerProtocols protocols, IActorRef peer,
    ILoggingAdapter log)
{
    private AddressFound _address = new(memory.Self.ListeningAddress, IsProvisional: false);
    private OwnReachability _logged = OwnReachability.Dialable;
    private bool _hasWarned;

    public void DialBack(DialBackWanted wanted, ILink? link)
    {
        var outcome = link is StreamLink { IsInProcess: false } stream && authentication is not null
            ? new DialBacks(authentication, settings, self.Address)
                .TryAsync(wanted.Asker.Id, stream.RemoteName, wanted.Request)
            : Task.FromResult(DialBackOutcome.Declined);
        _ = outcome.PipeTo(peer, success: Ended, failure: cause =>
        {
            log.Debug("{Peer} could not be dialled back: {Cause}", wanted.Asker, cause.Message);
            return Ended(DialBackOutcome.Declined);
        });

        object Ended(DialBackOutcome result) => new SignalMessage(new DialBackEnded(wanted, result));
    }

    public void OnAddressFound(AddressFound found)
    {
        if (found.Address == _address.Address && found.IsProvisional == _address.IsProvisional)
            return;

        _address = found;
        log.Info(
            "Peer {Peer} advertises {Address} now{Reservation}",
            self.Id.ShortId, found.Address, found.IsProvisional ? ", which only one other machine has confirmed so far" : "");
        memory.AddressForClients = found.IsProvisional ? Contact.NoAddress : found.Address;
        protocols.OnEvent(new OwnAddressChanged());
    }

    /// <summary>Warns once. A laptop may change its network many times, so later changes are only information.</summary>
    public void OnMeasured(ReachabilityMeasured measured)
    {
        if (measured.Reachability == _logged)
            return;

        _logged = measured.Reachability;
        var id = self.Id.ShortId;
        var address = _address.Address;
        if (_logged == OwnReachability.Dialable)
        {
            log.Info("Peer {Peer} can be dialled at {Address} again", id, address);
            return;
        }

        if (_logged == OwnReachability.PartlyDialable)
        {
            log.Info(
                "At least half of its neighbours can dial peer {Peer} at {Address}, so it stays a server. "
                + "The others reach it over the links that it opens",
                id, address);
            return;
        }

        var consequence = _logged == OwnReachability.Leaf
            ? "It works as a leaf until they can"
            : "Others depend on it, so it stays a server, and they reach it over the links that it opens";
        log.Log(
            _hasWarned ? LogLevel.InfoLevel : LogLevel.WarningLevel,
            cause: null,
            "Other peers cannot dial peer {Peer} at {Address}: it is behind NAT or a firewall. {Consequence}. "
            + "To change that, forward its port. If the outer port is another one, or belongs to a proxy, use --advertise too",
            id, address, consequence);
        _hasWarned = true;
    }
}
