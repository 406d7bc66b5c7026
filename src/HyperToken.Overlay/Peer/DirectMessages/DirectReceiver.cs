using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>Checks direct messages, and delivers those for this peer once.</summary>
internal sealed class DirectReceiver(PeerSettings settings, SeenCache seen, SignatureChecks? signatures, PeerCounters counters)
{
    private ChunkReceiver? _chunks;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _chunks?.NextDeadline ?? Instant.Never;

    /// <inheritdoc cref="ChunkReceiver.Advance"/>
    public void Advance(Instant now) => _chunks?.Advance(now);

    /// <summary>Delivers and acknowledges a message for this peer. Returns false if it is invalid and the sender is at fault.</summary>
    public bool Receive(Contact from, RouteFrame frame, DirectFilter? filter, Turn turn)
    {
        var hops = Math.Max(1, settings.RouteTimeToLive - frame.TimeToLive);
        if (!seen.Contains(frame.Id, turn.Now))
        {
            if (Check(from, frame, out var body) is not SignatureVerdict.Accepted and var verdict)
                return Refuse(from, frame, verdict, turn.Output);

            if (turn.Neighbours.Bans.CoversDirect(body, turn.Now))
            {
                counters.CountValidation(ValidationOutcome.Banned);
                RouteResults.Send(from, frame.Id, SendOutcome.Rejected, turn);
                return true;
            }

            // Nobody is at fault, because other peers cannot know this limit.
            if (body.WholeLength > settings.Broadcast.MaxPayloadBytes)
            {
                counters.Refused++;
                turn.Signal(TooLongReceived.Of(body));
                RouteResults.Send(from, frame.Id, SendOutcome.TooLong, turn);
                return true;
            }

            if (body.Chunk is not null)
            {
                _chunks ??= new ChunkReceiver(settings, seen, counters);
                _chunks.OnChunk(from, frame, body, hops, filter, turn);
                return true;
            }

            if (filter?.TryHoldBack(body, hops, (from, frame.Id), turn) == true)
                return true;

            seen.Add(frame.Id, turn.Now);
            counters.Delivered++;
            turn.Output.Deliver(body, hops);
        }

        turn.Send(from, new RouteResultFrame(frame.Id, RouteOutcome.Delivered));
        return true;
    }

    /// <summary>Decodes a message, and verifies that it matches its header and its signature.</summary>
    public SignatureVerdict Check(Contact from, RouteFrame frame, out EnvelopeBody body)
    {
        if (!frame.Envelope.TryOpen(out body!) || body.Id != frame.Id || body.Target != frame.Target)
            return SignatureChecks.IsToBlame(from) ? SignatureVerdict.Forged : SignatureVerdict.Refused;

        return signatures?.Check(from, frame.Envelope, body) ?? SignatureVerdict.Accepted;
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
}
