namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// The settings of duplicate detection and repair.
/// Simulations start from the defaults here and apply their options. Live peers take their defaults from <c>reference.conf</c>.
/// </summary>
public sealed record RepairSettings
{
    /// <summary>
    /// The time for which a message is kept so that it can be sent again: above zero, 120 s by default. It also applies to the log in
    /// memory and to selective topics, as do <see cref="MaxMessages"/> and <see cref="MaxBytes"/>.
    /// </summary>
    public TimeSpan Window { get; init; } = TimeSpan.FromSeconds(120);

    /// <summary>
    /// The maximum number of packs and single messages to keep, at least 1. Beyond it the oldest are removed early and counted. While more
    /// than 20,000 arrive per second, repair keeps at most 10,000.
    /// </summary>
    public int MaxMessages { get; init; } = 100_000;

    /// <summary>
    /// The maximum total length of kept envelopes in bytes, at least 1. Beyond it the oldest are removed early and counted. The
    /// newest message is kept whatever its size.
    /// </summary>
    public long MaxBytes { get; init; } = 64L << 20;

    /// <summary>
    /// The minimum time for which received messages are remembered to detect duplicates: at least twice <see cref="Window"/>,
    /// 240 s by default. Afterwards only each stream's last number is remembered, and messages up to it are rejected.
    /// </summary>
    public TimeSpan Retention { get; init; } = TimeSpan.FromSeconds(240);

    /// <summary>
    /// The maximum number of streams (runs of publishers) to remember, at least 1. Beyond it, messages of new streams are rejected and
    /// counted until a known stream has been silent for <see cref="Retention"/>. The last numbers of at least as many silent streams are
    /// remembered too.
    /// </summary>
    public int MaxStreams { get; init; } = 65_536;

    /// <summary>
    /// The maximum number of gaps (ranges of missing sequence numbers) to remember in one stream, at least 1. Beyond it the oldest gap is
    /// given up and counted, and messages that belong there are rejected.
    /// </summary>
    public int MaxStreamGaps { get; init; } = 1024;

    /// <summary>
    /// The maximum number of gaps to remember over all streams, at least 1. Beyond it, a stream that gets another gap gives up
    /// its oldest.
    /// </summary>
    public int MaxGaps { get; init; } = 16_384;

    /// <summary>
    /// The time after the last new message for which a peer sends digests of its latest messages, 10 s by default. It is also how far back
    /// these digests reach. Full digests continue afterwards.
    /// </summary>
    public TimeSpan ActiveFor { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The average interval between digests during <see cref="ActiveFor"/>. The default is 500 ms, and grows to 2 s while a few messages a
    /// second arrive and none needs repair.
    /// </summary>
    public TimeSpan DigestInterval
    {
        get => ConfiguredDigestInterval ?? TimeSpan.FromMilliseconds(500);
        init => ConfiguredDigestInterval = value;
    }

    /// <summary>The user's interval, or null for the default.</summary>
    internal TimeSpan? ConfiguredDigestInterval { get; init; }

    /// <summary>The minimum age of messages in a digest, 1 s by default. Younger ones are still spreading.</summary>
    public TimeSpan DigestAge { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The maximum number of packs and single messages in a digest of the latest messages, 1 to 1,024. Full digests cover the rest.
    /// </summary>
    public int MaxLatestMessages { get; init; } = 128;

    /// <summary>
    /// The average interval between full digests, which list all kept messages: 15 s by default. It grows with the number of kept messages,
    /// and shrinks to an eighth while more than <see cref="MaxLatestMessages"/> arrive in half of <see cref="ActiveFor"/>.
    /// </summary>
    public TimeSpan WindowInterval { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The minimum interval between digests of all kept messages for a contact that reconnects or requests one, 10 s by default.
    /// </summary>
    public TimeSpan ReturnInterval { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The maximum number of packs and single messages in one part of a full digest, 1 to 1,024.</summary>
    public int MaxDigestMessages { get; init; } = 1024;

    /// <summary>
    /// The maximum number of messages requested from one neighbour at once, at least 1. In total, twice as many may be pending. If messages
    /// travel in packs, both limits grow up to eightfold. A request is also limited to about 1 MiB of messages.
    /// </summary>
    public int MaxFetchMessages { get; init; } = 256;

    /// <summary>
    /// Whether a peer scores its neighbours, and avoids those that failed to deliver what they promised. Simulations turn this off to
    /// measure its effect.
    /// </summary>
    public bool KeepsScores { get; init; } = true;

    /// <summary>The time after which a missing message may be requested again, 1 s by default.</summary>
    public TimeSpan FetchTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The maximum number of requests from one neighbour that are answered per second, at least 1.</summary>
    public int MaxFetches { get; init; } = 64;

    /// <summary>
    /// The maximum number of packs and single messages sent again to one neighbour per second, at least 1. Further requests are rejected
    /// and counted.
    /// </summary>
    public int MaxServed { get; init; } = 2000;

    /// <summary>
    /// The maximum number of bytes sent again to one neighbour per second, at least 1. One message is always sent, whatever its
    /// size.
    /// </summary>
    public long MaxServedBytes { get; init; } = 8L << 20;

    /// <summary>The maximum number of packs and single messages sent again to all neighbours per second, at least 1.</summary>
    public int MaxServedTotal { get; init; } = 10_000;

    /// <summary>
    /// The maximum number of bytes sent again to all neighbours per second, at least 1. One message is always sent, whatever
    /// its size.
    /// </summary>
    public long MaxServedTotalBytes { get; init; } = 32L << 20;
}
