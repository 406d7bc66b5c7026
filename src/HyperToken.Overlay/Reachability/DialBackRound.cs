using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Reachability;

/// <summary>Asks some neighbours at once to dial one address, and collects their answers.</summary>
internal sealed class DialBackRound
{
    /// <summary>Longer than a witness waits for a connection.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    private readonly Dictionary<PeerId, DialBackOutcome> _outcomes = [];
    private readonly HashSet<PeerId> _awaited;
    private readonly HashSet<PeerId> _confirmed = [];
    private readonly Lateness _lateness;
    private readonly Instant _endsAt;

    /// <param name="request">The frame to send.</param>
    /// <param name="witnesses">The neighbours to ask. Those that cannot answer count as asked.</param>
    /// <param name="siteMates">Further peers to ask, which may have no link yet.</param>
    /// <param name="turn">The current turn.</param>
    public DialBackRound(DialBackFrame request, IReadOnlyList<Neighbour> witnesses, IReadOnlyList<Contact> siteMates, Turn turn)
    {
        Request = request;
        Witnesses = witnesses;
        SiteMates = siteMates;
        _lateness = new Lateness(turn.Now);
        _endsAt = turn.Now + Timeout;
        Contact[] asked = [.. witnesses.Select(witness => witness.Contact), .. siteMates];
        _awaited = [.. asked.Select(contact => contact.Id)];
        foreach (var contact in asked)
            turn.Send(contact, request);
    }

    public DialBackFrame Request { get; }

    public IReadOnlyList<Neighbour> Witnesses { get; }

    public IReadOnlyList<Contact> SiteMates { get; }

    /// <summary>The peers of this site that a witness has named in its answer.</summary>
    public IReadOnlyList<Contact> NamedSiteMates { get; private set; } = [];

    /// <summary>The witnesses whose connections have brought the nonce. Their word alone confirms no address.</summary>
    public IEnumerable<Neighbour> Confirmers => Witnesses.Where(witness => _confirmed.Contains(witness.Contact.Id));

    /// <summary>Whether there are witnesses, and all of them have declined, stayed silent, or had too little CPU time.</summary>
    public bool IsUndecided => Witnesses.Count > 0 && !Witnesses.Any(each => HasReached(each.Contact.Id) || HasFailed(each.Contact.Id));

    public Instant NextDeadline => Instant.Min(_endsAt, _lateness.NextDeadline);

    /// <summary>Whether all have answered, or the time is up.</summary>
    public bool HasEnded(Instant now)
    {
        _lateness.Measure(now);
        return _awaited.Count == 0 || now >= _endsAt;
    }

    public bool HasReached(in PeerId witness) => _outcomes.GetValueOrDefault(witness) == DialBackOutcome.Reached;

    /// <summary>A failure does not count if this peer may have been too busy to accept the connection.</summary>
    public bool HasFailed(in PeerId witness) => _outcomes.GetValueOrDefault(witness) == DialBackOutcome.Unreachable && !_lateness.IsTooHigh;

    public void OnResult(Contact from, DialBackResultFrame result)
    {
        if (result.Request != Request.Request || !_awaited.Remove(from.Id))
            return;

        _outcomes[from.Id] = result.Outcome;
        if (result.SiteMates.Count > NamedSiteMates.Count)
            NamedSiteMates = result.SiteMates;
    }

    public void OnNonce(DialBackReceived received)
    {
        if (Request.Nonce != 0 && received.Nonce == Request.Nonce && _awaited.Contains(received.Witness))
            _confirmed.Add(received.Witness);
    }
}
