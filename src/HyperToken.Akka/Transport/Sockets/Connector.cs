using Akka.Actor;
using Akka.Event;
using HyperToken.Common;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Transport.Sockets;

/// <summary>
/// Opens a peer's network connections asynchronously. Frames are queued meanwhile, and the <see cref="TransportActor"/> receives the
/// outcome as <see cref="Dialled"/> or <see cref="DialFailed"/>.
/// </summary>
internal sealed class Connector(IReadOnlyList<IDialler> diallers, Dials dials, IActorRef transport, LimitLog limitLog)
{
    private readonly CancellationTokenSource _stop = new();

    /// <summary>Connects to a contact, unless an attempt is already pending.</summary>
    /// <param name="contact">The contact.</param>
    /// <param name="frame">The frame to send once connected, or null to only open the link.</param>
    /// <param name="now">The current time.</param>
    /// <returns>False if the frame cannot be sent.</returns>
    public bool TryConnect(Contact contact, Frame? frame, Instant now)
    {
        var verdict = DiallerFor(contact.Address) is null ? Dials.Verdict.Refuse : dials.Add(contact, frame, now);
        if (verdict == Dials.Verdict.Begin)
            Begin(contact);
        else if (verdict == Dials.Verdict.Refuse && dials.IsFull)
            limitLog.WarnOfLimit("hypertoken.link.max-waiting-dials", "frames for peers without a link are not sent");

        return verdict != Dials.Verdict.Refuse;
    }

    /// <summary>Connects to the peer that listens at an address.</summary>
    /// <param name="address">The address.</param>
    /// <param name="replyTo">Receives any failure. On success, the transport replies instead.</param>
    public async Task ConnectAsync(string address, IActorRef replyTo)
    {
        try
        {
            if (_stop.IsCancellationRequested)
                throw new DialException("The peer is about to leave.");
            if (diallers.Count == 0)
                throw new DialException("This peer has no key to prove its id with, so it cannot dial. Start it with PeerOptions.Keys.");
            if (DiallerFor(address) is not { } dialler)
                throw new DialException($"{address} is not the address of a peer; those look like ws://host:port/overlay.");

            var (stream, remote) = await dialler.DialAsync(address, expected: null, _stop.Token).ConfigureAwait(false);
            transport.Tell(new Dialled(new Contact(remote, address), stream, replyTo));
        }
        catch (Exception failure)
        {
            replyTo.Tell(new Status.Failure(failure.GetBaseException() as DialException ?? failure));
        }
    }

    /// <summary>Completes a successful or failed attempt, and starts the next queued attempts.</summary>
    /// <returns>The frames queued for the connection; null if the attempt started before a restart.</returns>
    public IReadOnlyList<Frame?>? CompleteDial(Contact contact, bool isReached, Instant now)
    {
        var frames = dials.CompleteDial(contact, isReached, now);
        while (dials.TakeNext() is { } next)
            Begin(next);

        return frames;
    }

    /// <summary>Cancels all pending connection attempts.</summary>
    public void Stop() => _stop.Cancel();

    private IDialler? DiallerFor(string address) => diallers.FirstOrDefault(dialler => dialler.CanDial(address));

    private void Begin(Contact contact) =>
        DiallerFor(contact.Address)!.DialAsync(contact.Address, contact.Id, _stop.Token).PipeTo(
            transport,
            success: reached => new Dialled(contact, reached.Stream, ReplyTo: null),
            failure: failure => Failed(contact, failure));

    private DialFailed Failed(Contact contact, Exception failure)
    {
        // Unreachable contacts are routine, but an invalid certificate needs an operator.
        if (failure is DialException { NeedsOperator: true })
            limitLog.WarnOf(nameof(DialException.NeedsOperator), failure.Message);

        return new DialFailed(contact, failure.Message);
    }

    /// <summary>A connection is open, and the other side has proven its id.</summary>
    internal sealed record Dialled(Contact Contact, IByteStream Stream, IActorRef? ReplyTo)
        : IDeadLetterSuppression, INoSerializationVerificationNeeded;

    /// <summary>A connection to a contact could not be opened.</summary>
    internal sealed record DialFailed(Contact Contact, string Cause) : IDeadLetterSuppression, INoSerializationVerificationNeeded;
}
