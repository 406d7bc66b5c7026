using System.Runtime.InteropServices;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>The offers for one subtree: the contacts that were offered the message, how often, and their responses.</summary>
internal sealed class OfferRound
{
    private readonly List<Asked> _asked = [];

    /// <summary>The time at which the current round began.</summary>
    public Instant Since { get; set; }

    /// <summary>Whether another delegate was already asked to serve the subtree because nobody in it answers.</summary>
    public bool HasWidened { get; set; }

    /// <summary>The number of contacts in the current round that have not answered.</summary>
    public int Silent
    {
        get
        {
            var silent = 0;
            foreach (ref readonly var asked in CollectionsMarshal.AsSpan(_asked))
                silent += asked is { IsInRound: true, Answer: Answer.None } ? 1 : 0;

            return silent;
        }
    }

    public ReadOnlySpan<Asked> All => CollectionsMarshal.AsSpan(_asked);

    /// <summary>Returns how often a contact was asked.</summary>
    public int TriesOf(Contact contact) => IndexOf(contact.Id) is >= 0 and var index ? _asked[index].Tries : 0;

    /// <summary>Whether a contact was asked in the current round.</summary>
    public bool IsInRound(Contact contact) => IndexOf(contact.Id) is >= 0 and var index && _asked[index].IsInRound;

    /// <summary>Begins a new round. Earlier responses no longer count.</summary>
    public void Begin(Instant now)
    {
        Since = now;
        foreach (ref var asked in CollectionsMarshal.AsSpan(_asked))
            asked = asked with { IsInRound = false, Answer = Answer.None };
    }

    /// <summary>Records that a contact is asked in this round.</summary>
    public void Ask(Contact contact)
    {
        var index = IndexOf(contact.Id);
        if (index < 0)
            _asked.Add(new Asked(contact, 1, true, Answer.None));
        else
            _asked[index] = _asked[index] with { Tries = _asked[index].Tries + 1, IsInRound = true };
    }

    /// <summary>Records a response.</summary>
    /// <returns>The number of times that the contact was asked, or 0 if no response was expected in this round.</returns>
    public int Answered(Contact contact, Answer answer)
    {
        if (IndexOf(contact.Id) is not (>= 0 and var index) || _asked[index] is not { IsInRound: true, Answer: Answer.None } asked)
            return 0;

        _asked[index] = asked with { Answer = answer };
        return asked.Tries;
    }

    /// <summary>Excludes a contact that cannot be reached from further rounds.</summary>
    public void Unreachable(Contact contact)
    {
        if (IndexOf(contact.Id) is >= 0 and var index)
            _asked[index] = _asked[index] with { Tries = byte.MaxValue, Answer = Answer.Unreachable };
    }

    /// <summary>Counts the contacts, without the delegate, that gave this response.</summary>
    public int Count(Answer answer, Contact? but)
    {
        var count = 0;
        foreach (ref readonly var asked in CollectionsMarshal.AsSpan(_asked))
            count += asked.Answer == answer && asked.Contact.Id != but?.Id ? 1 : 0;

        return count;
    }

    /// <summary>Returns the first contact that gave this response, or null.</summary>
    public Contact? First(Answer answer)
    {
        foreach (ref readonly var asked in CollectionsMarshal.AsSpan(_asked))
        {
            if (asked.Answer == answer)
                return asked.Contact;
        }

        return null;
    }

    private int IndexOf(in PeerId id)
    {
        for (var i = 0; i < _asked.Count; i++)
        {
            if (_asked[i].Contact.Id == id)
                return i;
        }

        return -1;
    }

    /// <summary>A contact's response to an offer.</summary>
    internal enum Answer : byte
    {
        /// <summary>No response yet.</summary>
        None = 0,

        /// <summary>It needs the message.</summary>
        Want,

        /// <summary>It has the message but serves only a part of the subtree.</summary>
        HaveLess,

        /// <summary>It cannot be reached.</summary>
        Unreachable,
    }

    internal readonly record struct Asked(Contact Contact, int Tries, bool IsInRound, Answer Answer);
}
