using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Reachability;

/// <summary>
/// Has a new address put into the peer's record, and then tells the other peers. The host sends the record over every open link.
/// </summary>
internal sealed class AddressAnnouncer(OwnAddress address)
{
    private string _inRecord = address.Current;
    private bool _areLinksDead;

    public void Announce(Turn turn) =>
        turn.Signal(new AddressFound(address.Current, address.IsProvisional) { HasLocalAddressChanged = _areLinksDead });

    public void OnLocalAddressLost(Turn turn)
    {
        _areLinksDead = true;
        Announce(turn);
    }

    public void OnRecordChanged(Contact self, Turn turn)
    {
        // Only a new record makes a neighbour give up its end of the old link for a new one.
        if (_areLinksDead && self.ListeningAddress == address.Current)
        {
            _areLinksDead = false;
            turn.Signal(new LocalAddressLost());
            foreach (var neighbour in turn.Neighbours.Linked.Where(contact => contact.IsDialable))
                turn.Signal(new LinkWanted(neighbour));
        }

        if (self.ListeningAddress != _inRecord && self.Mode == ContactMode.Server)
            TellContacts(turn);

        _inRecord = self.ListeningAddress;
    }

    private static void TellContacts(Turn turn)
    {
        // Routing tables are mostly mutual, so these contacts have the old address. The link that a ping opens brings them the new one.
        var table = turn.Neighbours.Table;
        foreach (var contact in table.Closest(table.Self, table.Count).Where(contact => !turn.Neighbours.HasLink(contact.Id)))
            turn.Send(contact, PingFrame.Untracked);

        // Close neighbours that have joined at the same time could not dial this peer.
        turn.Signal(NeighboursWanted.Instance);
    }
}
