using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>Checks and opens direct messages, and delivers those for this peer once.</summary>
internal sealed class DirectReceiver(
    PeerId self, PeerSettings settings, SeenCache seen, SignatureChecks? signatures, DirectPrivacy? privacy, PeerCounters counters)
{
    /// <summary>As many such messages as may await their acknowledgements fit into the smallest <see cref="HopWindow"/>.</summary>
    private const int MaxBytesForLateAck = PublishWindow.MinSize * Chunk.MaxBytes / AckPolicy.MaxDelayed;

    private ChunkReceiver? _chunks;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _chunks?.NextDeadline ?? Instant.Never;

    /// <inheritdoc cref="ChunkReceiver.Advance"/>
    public void Advance(Instant now) => _chunks?.Advance(now);

    /// <summary>Delivers and acknowledges a message for this peer. Returns false if it is invalid and the sender is at fault.</summary>
    public bool Receive(Contact from, RouteFrame frame, DirectFilter? filter, Turn turn)
    {
        if (seen.Contains(frame.Id, turn.Now))
        {
            Acknowledge(from, frame, turn);
            return true;
        }

        if (Check(from, frame, out var body) is not SignatureVerdict.Accepted and var verdict)
            return Refuse(from, frame, verdict, turn.Output);

        if (turn.Neighbours.Bans.CoversDirect(body, turn.Now))
        {
            counters.CountValidation(ValidationOutcome.Banned);
            RouteResults.Send(from, frame.Id, SendOutcome.Rejected, turn);
            return true;
        }

        var hops = Math.Max(1, settings.RouteTimeToLive - frame.TimeToLive);
        if (DirectPrivacy.IsKeyMessage(body))
        {
            if (privacy?.OnKeyMessage(body, from, hops, turn) != true)
                return Refuse(from, frame, SignatureVerdict.Refused, turn.Output);

            seen.Add(frame.Id, turn.Now);
            Acknowledge(from, frame, turn);
            return true;
        }

        if (Open(body, from, hops) is not { } message)
            return Refuse(from, frame, SignatureVerdict.Refused, turn.Output);

        // A readable message is recorded too, because a sealed copy may have taken another way. A replay gets no outcome, because it is
        // unknown whether it was delivered.
        if (privacy?.IsNew(message, seen.Generation) == false && DirectPrivacy.IsSealed(body))
            counters.Refused++;
        else
            Accept(from, frame, message, hops, filter, turn);

        return true;
    }

    /// <summary>Decodes a message, and verifies that it matches its header and its signature.</summary>
    public SignatureVerdict Check(Contact from, RouteFrame frame, out EnvelopeBody body)
    {
        if (!frame.Envelope.TryOpen(out body!) || body.Id != frame.Id || body.Target != frame.Target)
            return SignatureChecks.IsToBlame(from) ? SignatureVerdict.Forged : SignatureVerdict.Refused;

        return signatures is null || IsProvenByLink(from, body) ? SignatureVerdict.Accepted : signatures.Check(from, frame.Envelope, body);
    }

    /// <summary>Refuses an invalid message. Returns false, without responding, if the sender is at fault.</summary>
    public bool Refuse(Contact from, RouteFrame frame, SignatureVerdict verdict, IPeerOutput output)
    {
        counters.Refused++;
        if (verdict == SignatureVerdict.Forged)
            return false;

        output.Send(from, new RouteResultFrame(frame.Id, RouteOutcome.NoRoute));
        return true;
    }

    private static void Acknowledge(Contact from, RouteFrame frame, Turn turn) =>
        turn.Send(from, new RouteResultFrame(frame.Id, RouteOutcome.Delivered));

    /// <summary>Whether a message is a request or a response that has come over an encrypted link from its origin.</summary>
    private bool IsProvenByLink(Contact from, EnvelopeBody body) =>
        body.Request is not null && body.Origin == from.Id && body.Target == self && !settings.HasPlainLinks;

    /// <summary>Returns a message as its origin wrote it, or null if that is not certain.</summary>
    private EnvelopeBody? Open(EnvelopeBody body, Contact from, int hops)
    {
        if (DirectPrivacy.IsSealed(body))
            return privacy?.TryOpen(body, from, hops);

        // The signature of a chunk does not cover a request's header, so a peer on the way could have added one.
        return body.Request is null || privacy is null || IsProvenByLink(from, body) ? body : null;
    }

    private void Accept(Contact from, RouteFrame frame, EnvelopeBody message, int hops, DirectFilter? filter, Turn turn)
    {
        // Nobody is at fault, because other peers cannot know this limit.
        if (message.WholeLength > settings.Broadcast.MaxPayloadBytes)
        {
            counters.Refused++;
            turn.Signal(TooLongReceived.Of(message));
            RouteResults.Send(from, frame.Id, SendOutcome.TooLong, turn);
        }
        else if (message.Chunk is not null)
        {
            _chunks ??= new ChunkReceiver(settings, seen, counters);
            _chunks.OnChunk(from, frame, message, hops, filter, turn);
        }
        else if (filter?.TryHoldBack(message, hops, (from, frame.Id), turn) != true)
        {
            seen.Add(frame.Id, turn.Now);
            counters.Delivered++;
            DirectDelivery.Deliver(message, hops, turn);

            // No caller waits for it, and the response or the next request is likely to follow on the same link.
            var mayWait = message.Request is not null && frame.Envelope.Length <= MaxBytesForLateAck;
            turn.Send(from, new RouteResultFrame(frame.Id, RouteOutcome.Delivered) { MayWait = mayWait });
        }
    }
}
