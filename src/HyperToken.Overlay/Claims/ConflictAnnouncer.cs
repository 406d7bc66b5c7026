using System.Runtime.CompilerServices;
using Google.Protobuf;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using Messages = HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// Reports each conflict to the application once, and broadcasts the conflicts that this keeper was among the first to see. All keepers see
/// a conflict at about the same time, so the closest broadcasts first. The other keepers follow only if no broadcast arrives. A conflict is
/// identified by its two claims, not by their key. Otherwise an author could stage a conflict on an unused key, and so suppress all later
/// reports for that key.
/// </summary>
internal sealed class ConflictAnnouncer(PeerCounters counters, Action<byte[], Turn> broadcast)
{
    /// <summary>The delay of a broadcast for each keeper that is closer to the key.</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromSeconds(1);

    /// <summary>The shortest time between two broadcasts, so that nobody can make a keeper flood the network.</summary>
    private static readonly TimeSpan MinBroadcastInterval = TimeSpan.FromMilliseconds(100L);

    /// <summary>The tolerated clock skew between two peers.</summary>
    public static readonly TimeSpan MaxClockSkew = TimeSpan.FromSeconds(10);

    /// <summary>Half of the number of remembered conflicts. When the newer half is full, the older one is dropped.</summary>
    private const int HalfCapacity = 4096;

    /// <summary>The maximum number of conflicts queued for broadcast. Further conflicts are left to other keepers.</summary>
    private const int MaxWaiting = 4096;

    private readonly PriorityQueue<(Claim First, Claim Second), Instant> _toAnnounce = new();

    /// <summary>The known conflicts, and whether they were broadcast.</summary>
    private Dictionary<(PeerId, PeerId), (bool WasBroadcast, DateTimeOffset Expiry)> _recent = [];
    private Dictionary<(PeerId, PeerId), (bool WasBroadcast, DateTimeOffset Expiry)> _earlier = [];
    private Instant _pausedUntil;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _toAnnounce.TryPeek(out _, out var due) ? (due > _pausedUntil ? due : _pausedUntil) : Instant.Never;

    /// <summary>Reports a conflict to the application, unless it was reported before, or concerns only banned authors.</summary>
    /// <param name="first">The first claim.</param>
    /// <param name="second">The conflicting claim.</param>
    /// <param name="wasBroadcast">Whether the conflict was broadcast.</param>
    /// <param name="date">The current date.</param>
    /// <param name="turn">The current turn.</param>
    public void Report(Claim first, Claim second, bool wasBroadcast, DateTimeOffset date, Turn turn)
    {
        var expiry = ExpiryOf(first, second);
        if (Find(first, second, date) is not { } known)
        {
            Tell(first, second, turn);
        }
        else if (wasBroadcast && !known.WasBroadcast)
        {
            // Use the earlier expiry: only until then do both the application and the network know of the conflict.
            expiry = known.Expiry < expiry ? known.Expiry : expiry;
        }
        else
        {
            return;
        }

        Remember(first, second, wasBroadcast, expiry);
    }

    public bool WasBroadcast(Claim first, Claim second, DateTimeOffset date) => Find(first, second, date) is { WasBroadcast: true };

    /// <summary>Schedules the broadcast of a conflict. It is skipped if another keeper broadcasts first.</summary>
    /// <param name="first">The first claim.</param>
    /// <param name="second">The conflicting claim.</param>
    /// <param name="closerCount">The number of keepers that are closer to the key.</param>
    /// <param name="date">The current date.</param>
    /// <param name="now">The current time.</param>
    public void Announce(Claim first, Claim second, int closerCount, DateTimeOffset date, Instant now)
    {
        if (WasBroadcast(first, second, date))
            return;

        if (_toAnnounce.Count < MaxWaiting)
            _toAnnounce.Enqueue((first, second), now + (closerCount * HeadStart));
        else
            counters.ClaimConflictsUntold++;
    }

    /// <summary>Broadcasts the conflicts that are due.</summary>
    public void Advance(DateTimeOffset date, Turn turn)
    {
        while (NextDeadline <= turn.Now)
        {
            var (first, second) = _toAnnounce.Dequeue();
            if (ExpiryOf(first, second) <= date || WasBroadcast(first, second, date))
                continue;

            Remember(first, second, wasBroadcast: true, ExpiryOf(first, second));
            _pausedUntil = turn.Now + MinBroadcastInterval;
            broadcast(ConflictCodec.Write([first, second]), turn);
        }
    }

    /// <summary>
    /// Returns the state of a known conflict, or null if the conflict is new. Shortly before its expiry, a conflict with renewed claims
    /// counts as new. Otherwise an author could stage a one-minute conflict, and later repeat it unreported.
    /// </summary>
    private (bool WasBroadcast, DateTimeOffset Expiry)? Find(Claim first, Claim second, DateTimeOffset date)
    {
        var id = IdOf(first, second);
        return (_recent.TryGetValue(id, out var known) || _earlier.TryGetValue(id, out known))
            && (date < known.Expiry - MaxClockSkew || ExpiryOf(first, second) <= known.Expiry)
                ? known
                : null;
    }

    private void Tell(Claim first, Claim second, Turn turn)
    {
        var bans = turn.Neighbours.Bans;
        if (bans.Contains(first.Author, turn.Now) && bans.Contains(second.Author, turn.Now))
        {
            counters.CountValidation(ValidationOutcome.Banned);
            return;
        }

        counters.ClaimConflicts++;
        turn.Signal(new ClaimConflict(first, second));
    }

    private void Remember(Claim first, Claim second, bool wasBroadcast, DateTimeOffset expiry)
    {
        if (_recent.Count >= HalfCapacity)
        {
            _earlier = _recent;
            _recent = [];
        }

        _recent[IdOf(first, second)] = (wasBroadcast, expiry);
    }

    /// <summary>Identifies a conflict regardless of the order and the expiry of its claims.</summary>
    private static (PeerId, PeerId) IdOf(Claim first, Claim second)
    {
        var one = first.StatementHash;
        var other = second.StatementHash;
        return one.CompareTo(other) < 0 ? (one, other) : (other, one);
    }

    private static DateTimeOffset ExpiryOf(Claim first, Claim second) => first.Until < second.Until ? first.Until : second.Until;
}

/// <summary>Encodes and decodes the payload that announces a conflict.</summary>
internal static class ConflictCodec
{
    private static readonly ConditionalWeakTable<EnvelopeBody, Claim[]> Shared = [];

    public static byte[] Write(IReadOnlyList<Claim> claims) =>
        new Messages.Contradiction { Claims = { claims.Select(ClaimFrameCodec.ToMessage) } }.ToByteArray();

    /// <summary>
    /// Parses a broadcast, and returns an empty array unless it has two conflicting claims. Peers of one process share the result, so each
    /// signature is verified once, and not by thousands of simulated peers.
    /// </summary>
    public static Claim[] Read(EnvelopeBody broadcast) => Shared.GetValue(broadcast, static body => Read(body.Payload) ?? []);

    /// <summary>Parses a payload, and returns null unless it has two conflicting claims. Their signatures are not verified.</summary>
    public static Claim[]? Read(ReadOnlyMemory<byte> payload)
    {
        try
        {
            return ClaimFrameCodec.TryReadAll(Messages.Contradiction.Parser.ParseFrom(payload.Span).Claims)
                is [var first, var second] claims
                && first.Key == second.Key
                && !NamedRecordKey.IsReserved(first.Key)
                && !first.HasSameStatement(second)
                ? claims
                : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
