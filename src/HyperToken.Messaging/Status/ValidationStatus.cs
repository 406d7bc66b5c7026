using Google.Protobuf;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Messaging.Status;

/// <summary>The validator and the bans in a <see cref="NodeStatus"/>.</summary>
/// <param name="Validator">Null if the peer has no validator.</param>
/// <param name="Bans">Some of its bans, with the time that each has left, longest first.</param>
/// <param name="BanCount">The number of all its bans.</param>
internal sealed record ValidationStatus(ValidatorCounts? Validator, IReadOnlyList<(PeerId Peer, TimeSpan Left)> Bans, int BanCount)
{
    public const int MaxBans = 8;

    /// <summary>Lists the bans that last longest. Among bans of the same duration, those are the latest.</summary>
    /// <returns>Null if there is neither a validator nor a ban.</returns>
    public static ValidationStatus? Of(ValidatorCounts? validator, IReadOnlyList<(PeerId Peer, TimeSpan Left)> bans) =>
        validator is null && bans.Count == 0
            ? null
            : new ValidationStatus(validator, [.. bans.OrderByDescending(ban => ban.Left).Take(MaxBans)], bans.Count);

    public static ValidationStatus? Read(StatusValidation? wire)
    {
        if (wire is null)
            return null;

        var bans = wire.Bans.Take(MaxBans).Where(ban => ban.Peer.Length == PeerId.Size).Select(Read);
        return new ValidationStatus(wire.Validator is { } counts ? Read(counts) : null, [.. bans], int.CreateSaturating(wire.BanCount));
    }

    public StatusValidation ToWire() => new()
    {
        Validator = Validator is null ? null : Write(Validator),
        Bans = { Bans.Select(Write) },
        BanCount = (uint)BanCount,
    };

    private static StatusValidator Write(ValidatorCounts counts) =>
        new() { Rejected = (ulong)counts.Rejected, Muted = (ulong)counts.Muted, Undecided = (ulong)counts.Undecided };

    private static StatusBan Write((PeerId Peer, TimeSpan Left) ban) =>
        new() { Peer = ByteString.CopyFrom(ban.Peer.ToByteArray()), LeftMillis = (ulong)Math.Ceiling(ban.Left.TotalMilliseconds) };

    private static ValidatorCounts Read(StatusValidator wire) =>
        new(long.CreateSaturating(wire.Rejected), long.CreateSaturating(wire.Muted), long.CreateSaturating(wire.Undecided));

    private static (PeerId Peer, TimeSpan Left) Read(StatusBan wire) =>
        (new PeerId(wire.Peer.Span), NodeStatus.ClampToTimeSpan(wire.LeftMillis));
}

/// <summary>Counts the broadcasts of other peers that a peer's validator has not let through.</summary>
/// <param name="Rejected">Those that it has rejected.</param>
/// <param name="Muted">Those that were dropped without asking it, because their author was muted.</param>
/// <param name="Undecided">The attempts that have ended without a verdict. The peer tries again, so a broadcast may count often.</param>
internal sealed record ValidatorCounts(long Rejected, long Muted, long Undecided)
{
    public static ValidatorCounts Of(PeerCounters counters)
    {
        return new ValidatorCounts(
            Sum(ValidationOutcome.Rejected, ValidationOutcome.Dropped),
            Sum(ValidationOutcome.Muted),
            Sum(ValidationOutcome.Ignored, ValidationOutcome.Failed, ValidationOutcome.TimedOut, ValidationOutcome.Overflow));

        long Sum(params ValidationOutcome[] outcomes) => outcomes.Sum(counters.ValidationsWith);
    }
}
