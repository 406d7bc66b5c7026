namespace HyperToken.Overlay.Records;

/// <summary>
/// The limits on records stored for other peers.
/// Simulations start from the defaults here and apply their options. Live peers take their defaults from <c>reference.conf</c>.
/// </summary>
public sealed record RecordSettings
{
    /// <summary>The maximum number of records, at least 1. Beyond it, those farthest from the peer's id are removed and counted.</summary>
    public int MaxRecords { get; init; } = 10_000;

    /// <summary>
    /// The maximum total length of records in bytes, at least 1, as counted by <see cref="SignedRecord.Length"/>. Beyond it,
    /// the farthest are removed too.
    /// </summary>
    public long MaxBytes { get; init; } = 4L << 20;

    /// <summary>The maximum length of a record in bytes, 1 to <see cref="SignedRecord.MaxLength"/>.</summary>
    public int MaxRecordBytes { get; init; } = SignedRecord.MaxLength;

    /// <summary>
    /// The maximum time to live: above zero, at most <see cref="SignedRecord.MaxTimeToLive"/>. Records with a longer one are refused.
    /// A leaf publishes its own record with this time to live, so give all peers the same value.
    /// </summary>
    public TimeSpan MaxTimeToLive { get; init; } = SignedRecord.MaxTimeToLive;

    /// <summary>Whether unsigned records are accepted. Use this only for networks inside one process, whose peers have no keys.</summary>
    public bool AcceptsUnsigned { get; init; }
}
