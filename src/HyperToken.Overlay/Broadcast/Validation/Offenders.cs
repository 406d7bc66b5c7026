using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Broadcast.Validation;

/// <summary>
/// Decides whose broadcasts a peer drops without asking its validator: those of banned peers, and of authors that keep sending junk. A
/// peer without a validator forwards junk in good faith, so only the author is blamed, and only if its signature proves it.
/// </summary>
internal sealed class Offenders(ValidationSettings settings, BroadcastSignatures signatures, PeerCounters counters)
{
    /// <summary>An address is forgiven as much as this many authors, because a whole office may share it.</summary>
    private const int AuthorsPerAddress = 10;

    private readonly MuteList<Author> _authors = new(settings.MuteAfter, settings.MuteFor);

    /// <summary>New ids cost nothing, so their public address counts too.</summary>
    private readonly MuteList<SiteId> _addresses = new(AuthorsPerAddress * settings.MuteAfter, settings.MuteFor);
    private Instant _addressesMutedUntil;

    /// <summary>Returns why one of the application's broadcasts is refused for its sender alone, or null.</summary>
    public ValidationOutcome? RefusalOf(EnvelopeBody message, Contact from, Turn turn)
    {
        if (turn.Neighbours.Bans.Covers(message, turn.Now))
            return ValidationOutcome.Banned;
        if (_authors.IsMuted(Author.Of(message), turn.Now))
            return ValidationOutcome.Muted;

        // Finding the address costs a hash.
        return turn.Now < _addressesMutedUntil && AddressOf(message, from, turn) is { } address && _addresses.IsMuted(address, turn.Now)
            ? ValidationOutcome.AddressMuted
            : null;
    }

    /// <summary>Counts messages that the validator has rejected against their authors.</summary>
    /// <param name="rejected">The messages.</param>
    /// <param name="reason">The reason for the last of them.</param>
    /// <param name="arrival">The frame that has brought them, or the last chunk of a large one.</param>
    /// <param name="turn">The current turn.</param>
    public void Blame(List<EnvelopeBody> rejected, string reason, in Arrival arrival, Turn turn)
    {
        if (settings.MuteAfter == 0 || !IsOriginProven(arrival))
            return;

        foreach (var message in rejected)
        {
            if (_authors.Count(Author.Of(message), turn.Now))
                Report(new AuthorMuted(Author.Of(message), IsWholeAddress: false, reason), turn);

            if (AddressOf(message, arrival.From, turn) is { } address && _addresses.Count(address, turn.Now))
            {
                _addressesMutedUntil = turn.Now + settings.MuteFor;
                Report(new AuthorMuted(Author.Of(message), IsWholeAddress: true, reason), turn);
            }
        }
    }

    /// <summary>Returns the author's public address, if the message has come straight from there. A relay's is not its clients'.</summary>
    private static SiteId? AddressOf(EnvelopeBody message, Contact from, Turn turn) =>
        message.ClientId is null && message.Origin == from.Id && turn.Neighbours.EndsOf(from.Id)?.Site is { IsSet: true } site
            ? site
            : null;

    /// <summary>A trusted link may have put the check off. Peers without keys share a process, in which nobody forges.</summary>
    private bool IsOriginProven(in Arrival arrival) => signatures.Checks is { } checks
        ? arrival.Messages[0].Proof is not null && checks.IsGenuine(arrival.Envelope, arrival.Messages)
        : !arrival.From.IsSigned;

    private void Report(AuthorMuted muted, Turn turn)
    {
        counters.Mutes++;
        turn.Signal(muted);
    }
}
