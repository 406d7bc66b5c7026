using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// A get or a put of a record. Of the versions that keepers show, only the newest counts. A put is confirmed by a majority of the keepers,
/// and a get hears a majority, so one of those has the put or a newer one. A put begins as a get, which tells it the version to exceed, and
/// which keepers know records.
/// </summary>
internal sealed class NamedRecordRequest(uint number, NamedRecordCall call)
    : ClaimRequest(number, call.Key, claim: null, ClaimCaller.Application)
{
    /// <summary>The latest date until which keepers may have one of the known versions, in Unix seconds.</summary>
    private long _keptUntil;

    public bool IsPut => call.Author is not null;

    /// <summary>The version that this put has signed last.</summary>
    public Claim? Signed { get; private set; }

    public int Signatures { get; private set; }

    /// <summary>Whether a keeper has shown a version that is newer than the signed one, or would outlive it.</summary>
    public bool IsOvertaken => Signed is not null && (Newest != Signed || _keptUntil > Signed.UntilUnixSeconds);

    public bool HasLastVersion => Newest?.Record!.Version == long.MaxValue;

    public override string Noun => "record";

    public override bool WritesAfterReading => IsPut;

    /// <summary>A put has to replace even a version that the validator rejects by now.</summary>
    public override bool NeedsValidator => !IsPut;

    private Claim? Newest => Claims.FirstOrDefault();

    /// <summary>A keeper that knows no records may have taken a claim with this key, which says nothing about the record.</summary>
    public override bool Knows(Claim other) =>
        other.Record is null || (Newest is { } newest && !other.Replaces(newest) && other.UntilUnixSeconds <= _keptUntil);

    public override void Learn(Claim other)
    {
        _keptUntil = Math.Max(_keptUntil, other.UntilUnixSeconds);
        if (Newest is null)
            Claims.Add(other);
        else if (other.Replaces(Newest))
            Claims[0] = other;
    }

    public override bool IsWanted(Claim kept) => kept.Tag == (Claim ?? Newest)?.Tag;

    /// <summary>A full keeper may have refused the newest version. A put goes on, because it may need no more room.</summary>
    public override bool IsConfirmedByLack(KeeperResponse response) =>
        Claim is null && response is { Outcome: ClaimOutcome.Kept, Claims: not null } && (IsPut || !response.Has(KeeperState.Full));

    /// <summary>A rejected version has replaced the one that counts here. And this peer's clock alone must not end a value.</summary>
    public override bool IsDoubtful(KeptClaimsFrame reply, int rejected, DateTimeOffset date) => rejected > 0
        || (!IsPut && !reply.State.HasFlag(KeeperState.ValueEnded)
            && reply.Claims.Any(kept => kept.Record is not null && kept.ValueUntil + ConflictAnnouncer.MaxClockSkew < date));

    /// <summary>Makes the next search a read.</summary>
    public void BeginRead() => Claim = null;

    /// <summary>
    /// Signs a version that exceeds all known ones. The clock only breaks the tie with an undecided put that no keeper has shown. The
    /// version is kept as long as any known one, although its value may end earlier. Otherwise an older one could come back after it.
    /// </summary>
    /// <returns>Null if the application has disposed of the author's key meanwhile, which must not crash the peer.</returns>
    public Claim? TrySign(DateTimeOffset date)
    {
        var version = Math.Max((Newest?.Record!.Version ?? 0) + 1, (date - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond);
        var header = new NamedRecordHeader(call.Name, version, (date + call.Lifetime).ToUnixTimeSeconds());
        try
        {
            Claim = Signed = Claim.SignRecord(call.Author!, header, call.Value.Span, Math.Max(header.ValueUntilUnixSeconds, _keptUntil));
        }
        catch (ObjectDisposedException)
        {
            return null;
        }

        Signatures++;
        Learn(Signed);
        return Signed;
    }

    /// <summary>A record whose value has ended is not found.</summary>
    public override ClaimResult Conclude(ClaimResult result, DateTimeOffset date) =>
        !IsPut && result.Verdict == ClaimVerdict.Claimed && Newest!.ValueUntil <= date
            ? result with { Verdict = ClaimVerdict.Unclaimed, Claims = [] }
            : result;
}
