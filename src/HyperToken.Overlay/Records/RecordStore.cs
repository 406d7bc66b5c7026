using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Keepers;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Records;

/// <summary>
/// The records that a peer stores for others: at most one per key, until its time to live ends.
/// <list type="bullet">
/// <item><description>The record with the higher sequence number wins. The same record again renews the stored one, and a different record
/// with the same number is rejected. A signed record replaces an unsigned one of the same or a lower number, never the other way
/// round.</description></item>
/// <item>
/// <description>Cheap checks come first and the signature last. A record that is already stored is not verified again.</description>
/// </item>
/// </list>
/// The store knows that a record is outdated only while it has the newer one. After that, an outdated record may be stored again. Peers
/// that search for a record therefore ask several others and use the highest sequence number.
/// </summary>
internal sealed class RecordStore
{
    private readonly PeerId _self;
    private readonly RecordSettings _settings;
    private readonly PeerCounters _counters;

    // Allocated on first use: most peers are never asked to store a record. A second kind of record would need a second store.
    private KeeperStore<KeptRecord>? _kept;

    public RecordStore(PeerId self, RecordSettings settings, PeerCounters counters)
    {
        ArgumentNullException.ThrowIfNull(settings);
        ArgumentNullException.ThrowIfNull(counters);
        ArgumentOutOfRangeException.ThrowIfLessThan(settings.MaxRecords, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(settings.MaxBytes, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(settings.MaxRecordBytes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(settings.MaxRecordBytes, SignedRecord.MaxLength);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(settings.MaxTimeToLive, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(settings.MaxTimeToLive, SignedRecord.MaxTimeToLive);
        _self = self;
        _settings = settings;
        _counters = counters;
    }

    /// <summary>
    /// The number of records. It may include some that have expired since the last <see cref="Put"/> or <see cref="Advance"/>.
    /// </summary>
    public int Count => _kept?.Count ?? 0;

    /// <summary>The total length of the records, as counted by <see cref="SignedRecord.Length"/>.</summary>
    public long Bytes => _kept?.Bytes ?? 0;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _kept?.NextExpiry ?? Instant.Never;

    /// <summary>Returns the record of a key, or null if there is none or it has expired.</summary>
    public SignedRecord? Find(in PeerId key, RecordKind kind, Instant now) =>
        _kept?.Find(key) is { } kept && kept.Record.Kind == kind && kept.Expiry > now ? kept.Record : null;

    /// <summary>Returns the records that have not expired.</summary>
    public IEnumerable<SignedRecord> All(Instant now) =>
        _kept?.All.Where(kept => kept.Value.Expiry > now).Select(kept => kept.Value.Record) ?? [];

    /// <summary>
    /// Returns the records that their owners have stored here within their time to live. Each store begins that time anew, so copies of
    /// copies could circulate for ever.
    /// </summary>
    public IEnumerable<SignedRecord> FromOwners(Instant now) =>
        _kept?.All.Where(kept => kept.Value.OwnersExpiry > now).Select(kept => kept.Value.Record) ?? [];

    /// <summary>Removes expired records.</summary>
    public void Advance(Instant now)
    {
        while (_kept?.TakeExpired(now) is not null)
            _counters.RecordsExpired++;
    }

    /// <summary>Stores a record, or returns the reason why not.</summary>
    public StoreOutcome Put(SignedRecord record, Instant now, bool isFromOwner = true)
    {
        ArgumentNullException.ThrowIfNull(record);
        Advance(now);
        var kept = Find(record.Key, record.Kind, now);
        var outcome = CheckLimits(record) ?? Compare(record, kept) ?? Replace(record, kept, now, isFromOwner);
        if (outcome is StoreOutcome.Stored or StoreOutcome.Renewed)
            _counters.RecordsStored++;
        else
            _counters.RecordsRefused++;

        return outcome;
    }

    /// <summary>Checks a record against the limits that do not need its signature.</summary>
    private StoreOutcome? CheckLimits(SignedRecord record)
    {
        if (!Enum.IsDefined(record.Kind))
            return StoreOutcome.UnknownKind;
        if (record.Length > _settings.MaxRecordBytes)
            return StoreOutcome.TooLarge;
        if (record.TimeToLive > _settings.MaxTimeToLive)
            return StoreOutcome.TooLongLived;

        return !record.IsSigned && !_settings.AcceptsUnsigned ? StoreOutcome.Unsigned : null;
    }

    /// <summary>Compares a record with the stored one. Returns the reason to refuse it, or null.</summary>
    private static StoreOutcome? Compare(SignedRecord record, SignedRecord? kept)
    {
        if (kept is null)
            return null;
        if (kept.IsSigned && !record.IsSigned)
            return StoreOutcome.Unsigned;
        if (record.Sequence < kept.Sequence)
            return StoreOutcome.Older;

        var isConflict = record.Sequence == kept.Sequence
            && record.IsSigned == kept.IsSigned
            && !record.HasSameSignedFields(kept);
        return isConflict ? StoreOutcome.Conflict : null;
    }

    private StoreOutcome Replace(SignedRecord record, SignedRecord? kept, Instant now, bool isFromOwner)
    {
        _kept ??= new(_self, _settings.MaxRecords, _settings.MaxBytes);
        if (!_kept.HasCapacityFor(record.Key, record.Length))
            return StoreOutcome.Full;
        if (kept?.IsSameAs(record) != true && Refusal(record.Verify()) is { } refusal)
            return refusal;

        var expiry = now + record.TimeToLive;
        var ownersExpiry = isFromOwner ? expiry : _kept.Find(record.Key)?.OwnersExpiry ?? Instant.Zero;
        var displaced = _kept.Set(new KeptRecord(record, expiry, Instant.Min(ownersExpiry, expiry)));
        _counters.RecordsDisplaced += displaced.Count;
        return kept?.HasSameSignedFields(record) == true ? StoreOutcome.Renewed : StoreOutcome.Stored;
    }

    /// <summary>Converts a verdict into a reason to refuse the record. Unsigned records were checked against the settings before.</summary>
    private static StoreOutcome? Refusal(RecordVerdict verdict) => verdict switch
    {
        RecordVerdict.Valid or RecordVerdict.Unsigned => null,
        RecordVerdict.KeyMismatch => StoreOutcome.KeyMismatch,
        RecordVerdict.TooLarge => StoreOutcome.TooLarge,
        RecordVerdict.TooLongLived => StoreOutcome.TooLongLived,
        _ => StoreOutcome.BadSignature,
    };

    private readonly record struct KeptRecord(SignedRecord Record, Instant Expiry, Instant OwnersExpiry) : IKeptValue
    {
        public PeerId Key => Record.Key;

        public int Length => Record.Length;
    }
}
