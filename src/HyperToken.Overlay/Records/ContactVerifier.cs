using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Records;

/// <summary>
/// Filters the contacts in frames from the network. It accepts a contact record only if the peer that it describes has signed it,
/// and prefers the newer of two records. Verified records are cached, so that their signatures are not checked again.
/// </summary>
internal sealed class ContactVerifier
{
    /// <summary>Half of the cache's capacity. When the newer half is full, the older one is dropped.</summary>
    private const int HalfCapacity = 4096;

    private readonly PeerCounters _counters;
    private readonly PeerRateLimiter _rateLimiter = new();

    /// <summary>A neighbour passes on the participants of other peers' channels. That must not cost it the budget of its lookups.</summary>
    private PeerRateLimiter? _participantLimiter;
    private Dictionary<PeerId, Contact> _recent = [];
    private Dictionary<PeerId, Contact> _earlier = [];

    public ContactVerifier(PeerCounters counters) => _counters = counters;

    /// <summary>Remembers the record of a peer that has proven its identity over a link.</summary>
    public void AddAuthenticated(Contact contact)
    {
        if (contact.IsSigned && !(Find(contact.Id)?.Sequence >= contact.Sequence))
            Keep(contact);
    }

    /// <summary>Removes unacceptable contacts from a frame.</summary>
    /// <param name="from">The sender. Frames from unsigned contacts, which are peers of the same process, are not checked.</param>
    /// <param name="frame">The frame as received.</param>
    /// <param name="now">The current time.</param>
    /// <returns>The filtered frame, or null if a contact in it is forged, which is the sender's fault.</returns>
    public Frame? Check(Contact from, Frame frame, Instant now)
    {
        if (!from.IsSigned)
            return frame;

        switch (frame)
        {
            case AnnounceFrame announce:
                // An announcement describes its sender, so use the record that the link has verified.
                return announce with { Contact = from };
            case FindNodeReplyFrame reply:
                return Filter(from.Id, reply.Contacts, now) is { } contacts ? reply with { Contacts = contacts } : null;
            case FindRecordReplyFrame reply:
                return Filter(from.Id, reply.Closest, now) is { } closest ? reply with { Closest = closest } : null;
            case RegisteredFrame registered:
                return Check(from.Id, registered, now);
            case ChannelFrame { Content: VisitFrame or VisitReplyFrame or GreetingReplyFrame } scoped:
                return Check(from, scoped.Content, now) is { } content ? scoped with { Content = content } : null;
            case VisitFrame visit:
                return FilterParticipants(from, visit.Participants, now) is { } visitors ? visit with { Participants = visitors } : null;
            case VisitReplyFrame reply:
                return FilterParticipants(from, reply.Participants, now) is { } kept ? reply with { Participants = kept } : null;
            case GreetingReplyFrame reply:
                return FilterParticipants(from, reply.Participants, now) is { } named ? reply with { Participants = named } : null;
            default:
                return frame;
        }
    }

    /// <summary>Returns the acceptable contacts, or null if one is forged.</summary>
    /// <param name="sender">The peer that sent the contacts. The signature checks count against its budget.</param>
    /// <param name="received">The contacts it sent.</param>
    /// <param name="now">The current time.</param>
    public IReadOnlyList<Contact>? Filter(in PeerId sender, IReadOnlyList<Contact> received, Instant now) =>
        Filter(sender, received, _rateLimiter, now);

    private List<Contact>? FilterParticipants(Contact from, IReadOnlyList<Contact> received, Instant now)
    {
        _participantLimiter ??= new PeerRateLimiter(burst: 4096, perSecond: 200);
        return Filter(from.Id, received, _participantLimiter, now);
    }

    private List<Contact>? Filter(in PeerId sender, IReadOnlyList<Contact> received, PeerRateLimiter budget, Instant now)
    {
        var accepted = new List<Contact>(received.Count);
        foreach (var contact in received)
        {
            if (!ResolveUnlessForged(sender, contact, budget, now, out var known))
                return null;
            if (known is not null)
                accepted.Add(known);
        }

        return accepted;
    }

    private RegisteredFrame? Check(in PeerId from, RegisteredFrame frame, Instant now)
    {
        var others = new List<SupernodeLoad>(frame.Others.Count);
        foreach (var other in frame.Others)
        {
            if (!ResolveUnlessForged(from, other.Contact, _rateLimiter, now, out var known))
                return null;
            if (known is not null)
                others.Add(other with { Contact = known });
        }

        Contact? rival = null;
        if (frame.Rival is not null && !ResolveUnlessForged(from, frame.Rival.Contact, _rateLimiter, now, out rival))
            return null;

        return frame with { Others = others, Rival = rival is null ? null : frame.Rival! with { Contact = rival } };
    }

    /// <param name="sender">The peer that sent the contact.</param>
    /// <param name="received">The contact it sent.</param>
    /// <param name="budget">Limits the checks of signatures.</param>
    /// <param name="now">The current time.</param>
    /// <param name="accepted">
    /// The newest verified record with the contact's id. Null if none is cached and the received one cannot be verified, because it is
    /// unsigned or the sender's budget is spent.
    /// </param>
    /// <returns>False if the contact is forged.</returns>
    private bool ResolveUnlessForged(in PeerId sender, Contact received, PeerRateLimiter budget, Instant now, out Contact? accepted)
    {
        accepted = Find(received.Id);
        if (accepted is not null && (accepted.Sequence > received.Sequence || accepted.IsSameAs(received)))
            return true;

        if (!received.IsSigned || !budget.TrySpend(sender, now))
        {
            _counters.ContactsRefused++;
            return true;
        }

        if (!received.Verify())
            return false;

        if (accepted is null || accepted.Sequence < received.Sequence)
        {
            accepted = received;
            Keep(accepted);
        }

        return true;
    }

    /// <summary>Returns the latest record of a peer, if it is remembered.</summary>
    private Contact? Find(in PeerId id) => _recent.GetValueOrDefault(id) ?? _earlier.GetValueOrDefault(id);

    private void Keep(Contact contact)
    {
        if (_recent.Count >= HalfCapacity)
        {
            _earlier = _recent;
            _recent = [];
        }

        _recent[contact.Id] = contact;
    }
}
