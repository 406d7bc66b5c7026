using System.Net;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Reachability;

/// <summary>
/// Answers the neighbours that ask whether this peer can dial them. It limits how often, and <see cref="DialBackPolicy"/> limits where to.
/// </summary>
internal sealed class Witness(bool isEnabled, PeerCounters counters) : IPeerFeature
{
    private const int MaxRunning = 64;

    private readonly Dictionary<PeerId, Lateness> _running = [];

    /// <summary>The linked neighbours behind NAT, each with its listener's address and the outer IP address of its link.</summary>
    private readonly Dictionary<PeerId, (Contact Listener, IPAddress Outer)> _behindNat = [];

    private TokenBucket _budget = new(burst: MaxRunning, interval: TimeSpan.FromMilliseconds(100));

    /// <summary>Null if the peer dials all private addresses.</summary>
    public DialFilter? Filter { get; init; }

    public Instant NextDeadline => _running.Values.Aggregate(Instant.Never, static (first, dial) => Instant.Min(first, dial.NextDeadline));

    public void Advance(Turn turn)
    {
        foreach (var lateness in _running.Values)
            lateness.Measure(turn.Now);
    }

    public bool OnFrame(Contact from, Frame frame, Turn turn)
    {
        var wanted = new DialBackWanted(from, (DialBackFrame)frame);
        if (!isEnabled || _running.Count == MaxRunning || _running.ContainsKey(from.Id) || !_budget.TryTake(turn.Now))
        {
            Answer(wanted, DialBackOutcome.Declined, turn);
            return true;
        }

        _running.Add(from.Id, new Lateness(turn.Now));
        var mayDial = Filter?.Admits(new Contact(from.Id, wanted.Request.Address)) != false;
        turn.Signal(mayDial ? wanted : new DialBackEnded(wanted, DialBackOutcome.Unreachable));
        return true;
    }

    public void OnSignal(PeerSignal signal, Turn turn)
    {
        switch (signal)
        {
            case DialBackEnded { Wanted: var wanted, Outcome: var outcome } when _running.Remove(wanted.Asker.Id, out var lateness):
                lateness.Measure(turn.Now);
                Answer(wanted, outcome == DialBackOutcome.Unreachable && lateness.IsTooHigh ? DialBackOutcome.Declined : outcome, turn);
                break;
            case LinkClosed closed:
                _behindNat.Remove(closed.Contact.Id);
                break;
        }
    }

    private void Answer(DialBackWanted wanted, DialBackOutcome outcome, Turn turn)
    {
        var (asker, request) = wanted;
        if (outcome == DialBackOutcome.Declined)
            counters.DialBacksDeclined++;

        // Without a link, the answer itself would dial the asker.
        if (!turn.Neighbours.HasLink(asker.Id))
            return;

        var result = new DialBackResultFrame(request.Request, outcome);

        // A request with a nonce is about an outer address, and not about the one at which the asker listens.
        if (outcome == DialBackOutcome.Unreachable && request.Nonce == 0 && turn.Neighbours.EndsOf(asker.Id)?.Remote is { } source)
            result = result with { SiteMates = Introduce(new Contact(asker.Id, request.Address), source, turn.Neighbours) };

        turn.Send(asker, result);
    }

    /// <summary>
    /// Records a neighbour behind NAT, and returns the others of its site. Leaves have no address in their records, so the peers of an
    /// office that join one by one could not find each other. They need to only if they outnumber the servers outside.
    /// </summary>
    private Contact[] Introduce(Contact asker, IPAddress source, PeerNeighbours neighbours)
    {
        if (IPAddress.IsLoopback(source) || source.Equals(AddressNetwork.IpOf(asker.Address)))
            return [];

        _behindNat[asker.Id] = (asker, source);
        Contact[] site = [.. _behindNat.Values.Where(known => known.Outer.Equals(source)).Select(known => known.Listener)];
        var serversOutside = 1 + neighbours.Table.Count - site.Count(known => neighbours.Table.Contains(known.Id));
        Contact[] mates = [.. site.Where(known => known != asker).Take(DialBackResultFrame.MaxSiteMates)];
        return mates.Length >= serversOutside ? mates : [];
    }
}
