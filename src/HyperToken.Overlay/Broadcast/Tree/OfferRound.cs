using System.Runtime.InteropServices;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>
/// The offers for one subtree: the contacts that were offered the message, how often, and their responses. An offer names the message by
/// its id. A contact that needs it may then serve the subtree, that is, forward the message there.
/// </summary>
internal sealed class OfferRound
{
    private readonly List<Recipient> _recipients = [];

    /// <summary>The time at which the current round began.</summary>
    public Instant StartedAt { get; set; }

    /// <summary>Whether the delegate of a sibling subtree was already asked to serve this one, in which nobody answers.</summary>
    public bool HasAskedSibling { get; set; }

    /// <summary>The number of contacts in the current round that have not answered.</summary>
    public int Pending
    {
        get
        {
            var pending = 0;
            foreach (ref readonly var recipient in CollectionsMarshal.AsSpan(_recipients))
            {
                if (recipient is { IsInRound: true, Response: Response.None })
                    pending++;
            }

            return pending;
        }
    }

    public ReadOnlySpan<Recipient> All => CollectionsMarshal.AsSpan(_recipients);

    /// <summary>Returns how often a contact was asked.</summary>
    public int TriesOf(Contact contact) => IndexOf(contact.Id) is >= 0 and var index ? _recipients[index].Tries : 0;

    /// <summary>Whether a contact was asked in the current round.</summary>
    public bool IsInRound(Contact contact) => IndexOf(contact.Id) is >= 0 and var index && _recipients[index].IsInRound;

    /// <summary>Begins a new round. Earlier responses no longer count.</summary>
    public void Begin(Instant now)
    {
        StartedAt = now;
        foreach (ref var recipient in CollectionsMarshal.AsSpan(_recipients))
            recipient = recipient with { IsInRound = false, Response = Response.None };
    }

    /// <summary>Records that a contact is asked in this round.</summary>
    public void RecordOffer(Contact contact)
    {
        var index = IndexOf(contact.Id);
        if (index < 0)
            _recipients.Add(new Recipient(contact, Tries: 1, IsInRound: true, Response.None));
        else
            _recipients[index] = _recipients[index] with { Tries = _recipients[index].Tries + 1, IsInRound = true };
    }

    /// <summary>Records a response.</summary>
    /// <returns>The number of times that the contact was asked, or 0 if no response was expected in this round.</returns>
    public int RecordResponse(Contact contact, Response response)
    {
        if (IndexOf(contact.Id) is not (>= 0 and var index)
            || _recipients[index] is not { IsInRound: true, Response: Response.None } recipient)
            return 0;

        _recipients[index] = recipient with { Response = response };
        return recipient.Tries;
    }

    /// <summary>Excludes a contact that cannot be reached from further rounds.</summary>
    public void MarkUnreachable(Contact contact)
    {
        if (IndexOf(contact.Id) is >= 0 and var index)
            _recipients[index] = _recipients[index] with { Tries = byte.MaxValue, Response = Response.Unreachable };
    }

    /// <summary>Counts the contacts that gave this response, apart from <paramref name="except"/>.</summary>
    public int Count(Response response, Contact? except)
    {
        var count = 0;
        foreach (ref readonly var recipient in CollectionsMarshal.AsSpan(_recipients))
        {
            if (recipient.Response == response && recipient.Contact.Id != except?.Id)
                count++;
        }

        return count;
    }

    /// <summary>Returns the first contact that gave this response, or null.</summary>
    public Contact? First(Response response)
    {
        foreach (ref readonly var recipient in CollectionsMarshal.AsSpan(_recipients))
        {
            if (recipient.Response == response)
                return recipient.Contact;
        }

        return null;
    }

    private int IndexOf(in PeerId id)
    {
        for (var i = 0; i < _recipients.Count; i++)
        {
            if (_recipients[i].Contact.Id == id)
                return i;
        }

        return -1;
    }

    /// <summary>A contact's response to an offer.</summary>
    internal enum Response : byte
    {
        /// <summary>No response yet.</summary>
        None = 0,

        /// <summary>It needs the message.</summary>
        Want,

        /// <summary>It has the message but serves only a part of the subtree.</summary>
        ServesPart,

        /// <summary>It cannot be reached.</summary>
        Unreachable,
    }

    internal readonly record struct Recipient(Contact Contact, int Tries, bool IsInRound, Response Response);
}
