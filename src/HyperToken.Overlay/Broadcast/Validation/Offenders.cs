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

    /// <summary>A large message has travelled before it is judged, so it counts once for each of this many bytes.</summary>
    private const int BytesPerOffence = 64 << 10;

    /// <summary>Applications share a network, and have types of their own. One's verdicts must not silence another's messages.</summary>
    private readonly MuteList<(Author Author, string Type)> _authors = new(settings.MuteAfter, settings.MuteFor);

    /// <summary>
    /// New ids cost nothing, so their public address counts too. Honest peers may share it, so an address that this list mutes is only on
    /// probation: its authors are forgiven nothing.
    /// </summary>
    private readonly MuteList<SiteId> _addresses = new(AuthorsPerAddress * settings.MuteAfter, settings.MuteFor);

    /// <summary>Returns why one of the application's broadcasts is refused without a verdict, or null.</summary>
    public ValidationOutcome? RefusalOf(EnvelopeBody message, Turn turn)
    {
        if (turn.Neighbours.Bans.Covers(message, turn.Now))
            return ValidationOutcome.Banned;

        return _authors.IsMuted((Author.Of(message), message.Type), turn.Now) ? ValidationOutcome.Muted : null;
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
            Blame(message, reason, arrival.From, turn);
    }

    private void Blame(EnvelopeBody message, string reason, Contact from, Turn turn)
    {
        var offences = 1 + ((message.Payload.Length - 1) / BytesPerOffence);
        var isOnProbation = false;
        if (AddressOf(message, from, turn) is { } address)
        {
            _addresses.Count(address, offences, turn.Now);
            isOnProbation = _addresses.IsMuted(address, turn.Now);
        }

        var author = Author.Of(message);
        if (!_authors.Count((author, message.Type), isOnProbation ? settings.MuteAfter + 1 : offences, turn.Now))
            return;

        counters.Mutes++;
        turn.Signal(new AuthorMuted(author, message.Type, isOnProbation, reason));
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
}
