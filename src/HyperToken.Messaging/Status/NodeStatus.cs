using Google.Protobuf;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Status;

/// <summary>A peer's response to a <see cref="StatusQuestion"/>. It is the payload of a direct message to the requester.</summary>
/// <param name="Name">The name of its process.</param>
/// <param name="Version">The version of HyperToken.</param>
/// <param name="Role">
/// Its role: <c>leaf</c>, <c>candidate</c> or <c>supernode</c>; <c>server</c> or <c>leaf</c> in a network without roles.
/// </param>
internal sealed record NodeStatus(string Name, string Version, string Role)
{
    /// <summary>The maximum length of a name in characters. Longer ones are cut.</summary>
    public const int MaxNameLength = 64;

    /// <summary>The maximum number of peers in <see cref="Linked"/>.</summary>
    public const int MaxLinked = 32;

    /// <summary>The most <see cref="Subscriptions"/> that an answer lists.</summary>
    internal const int MaxSubscriptions = 8;

    /// <summary>The most <see cref="Topics"/> that an answer lists.</summary>
    internal const int MaxTopics = 16;

    /// <summary>The most entries of <see cref="PublishedByTopic"/>.</summary>
    internal const int MaxPublishedTopics = 64;

    private const int MaxEncryptions = 8, MaxTroubles = 8, MaxSecretFingerprints = 8;
    private const int MaxTroubleLength = 400;

    /// <summary>Whether clients can connect to it.</summary>
    public bool IsRelay { get; init; }

    /// <summary>How long ago the peer was started.</summary>
    public TimeSpan Uptime { get; init; }

    /// <summary>The clients that are connected to it.</summary>
    public int Clients { get; init; }

    /// <summary>Its open links.</summary>
    public int Links { get; init; }

    /// <summary>The contacts in its routing table.</summary>
    public int Contacts { get; init; }

    /// <summary>Its estimate of the network's size; 0 while it has none.</summary>
    public int EstimatedPeers { get; init; }

    /// <summary>The messages that it has published.</summary>
    public long Published { get; init; }

    /// <summary>The broadcasts that it has received, each once.</summary>
    public long Delivered { get; init; }

    /// <summary>The copies of broadcasts that it has received.</summary>
    public long Payloads { get; init; }

    /// <summary>The broadcasts that it had missed and fetched later.</summary>
    public long Repaired { get; init; }

    /// <summary>The payloads that its links have lost, because they were too slow or closed.</summary>
    public long Dropped { get; init; }

    /// <summary>The bytes that its links have sent.</summary>
    public long BytesOut { get; init; }

    /// <summary>The memory of its process in MiB.</summary>
    public int MemoryMiB { get; init; }

    /// <summary>The number of hops that the request made to reach it.</summary>
    public int Hops { get; init; }

    /// <summary>The first 64 bits of the ids of peers to which it has links.</summary>
    public IReadOnlyList<ulong> Linked { get; init; } = [];

    /// <summary>Its named subscriptions, those with failed messages first, then those that are furthest behind.</summary>
    internal IReadOnlyList<SubscriptionReport> Subscriptions { get; init; } = [];

    /// <summary>The number of its subscriptions, including those that the response omits.</summary>
    internal int SubscriptionCount { get; init; }

    /// <inheritdoc cref="LogReport.Unattended"/>
    internal IReadOnlyList<SubscriptionReport> Unattended { get; init; } = [];

    /// <summary>The number of unattended subscriptions, including those that the response omits.</summary>
    internal int UnattendedCount { get; init; }

    /// <summary>How many of its links over a network have each kind of encryption.</summary>
    internal IReadOnlyList<KeyValuePair<string, int>> LinksByEncryption { get; init; } = [];

    /// <summary>The numbers of its subscribers by topic, the highest first.</summary>
    internal IReadOnlyList<KeyValuePair<string, int>> Topics { get; init; } = [];

    /// <summary>The number of its topics, which includes those that the answer leaves out.</summary>
    internal int TopicCount { get; init; }

    /// <summary>
    /// The messages that it has published to each topic. A durable pattern counts as one topic, and the empty name stands for the topics
    /// that do not fit.
    /// </summary>
    internal IReadOnlyList<KeyValuePair<string, long>> PublishedByTopic { get; init; } = [];

    /// <summary>Null if it runs a release that does not watch the topics that it publishes to.</summary>
    internal UnreadTopics? Unread { get; init; }

    /// <summary>Its view of the durable topics. <see cref="DurableTopicStatus"/> selects those that an answer lists.</summary>
    internal IReadOnlyList<DurableTopicReport> DurableTopics { get; init; } = [];

    /// <inheritdoc cref="Overlay.Peer.PeerCounters.HousekeepingDelivered"/>
    internal long Housekeeping { get; init; }

    /// <summary>Null if its answer has none.</summary>
    internal LifeCycleReport? LifeCycle { get; init; }

    /// <summary>Null if it has neither a validator nor a ban.</summary>
    internal ValidationStatus? Validation { get; init; }

    /// <summary>Null if it has no part in any channel.</summary>
    internal ChannelCounts? Channels { get; init; }

    /// <summary>Its problems, each with a remedy.</summary>
    internal IReadOnlyList<string> Troubles { get; init; } = [];

    /// <summary>Advice for production. Nothing is wrong yet.</summary>
    internal IReadOnlyList<string> Advice { get; init; } = [];

    /// <summary>The fingerprints of its network secrets, the one in use first.</summary>
    internal IReadOnlyList<string> SecretFingerprints { get; init; } = [];

    /// <summary>The payload that notifies earlier requesters of a graceful shutdown.</summary>
    internal static byte[] GoodbyePayload => new StatusPayload { IsLeaving = true }.ToByteArray();

    /// <summary>Serializes this status as the response to the request with the given number.</summary>
    public byte[] ToPayload(ulong question)
    {
        var wire = new StatusTold
        {
            Number = question,
            Name = Truncate(Name),
            Version = Version,
            Role = Role,
            IsRelay = IsRelay,
            UptimeMillis = (ulong)Uptime.TotalMilliseconds,
            Clients = (uint)Clients,
            Links = (uint)Links,
            Contacts = (uint)Contacts,
            EstimatedPeers = (uint)EstimatedPeers,
            Published = (ulong)Published,
            Delivered = (ulong)Delivered,
            Housekeeping = (ulong)Housekeeping,
            Payloads = (ulong)Payloads,
            Repaired = (ulong)Repaired,
            Dropped = (ulong)Dropped,
            BytesOut = (ulong)BytesOut,
            MemoryMib = (uint)MemoryMiB,
            Hops = (uint)Hops,
            Subscriptions = { Subscriptions.Take(MaxSubscriptions).Select(Write) },
            SubscriptionCount = (uint)SubscriptionCount,
            Unattended = { Unattended.Take(MaxSubscriptions).Select(Write) },
            UnattendedCount = (uint)UnattendedCount,
            Encryption = { LinksByEncryption.ToDictionary(kind => kind.Key, kind => (uint)kind.Value) },
            Topics = { Topics.Take(MaxTopics)
                .DistinctBy(topic => Truncate(topic.Key))
                .ToDictionary(topic => Truncate(topic.Key), topic => (uint)topic.Value) },
            TopicCount = (uint)TopicCount,
            PublishedByTopic = { PublishedByTopic.Take(MaxPublishedTopics).ToDictionary(topic => topic.Key, topic => (ulong)topic.Value) },
            Unread = Unread?.ToWire(),
            DurableTopics = { DurableTopicStatus.Write(DurableTopics) },
            LifeCycle = LifeCycle is null ? null : LifeCycleStatus.Write(LifeCycle),
            Validation = Validation?.ToWire(),
            Channels = Channels?.ToWire(),
            Troubles = { TruncateTroubles(Troubles) },
            Advice = { TruncateTroubles(Advice) },
            Secrets = { SecretFingerprints },
        };
        wire.Linked.AddRange(Linked.Take(MaxLinked));
        return new StatusPayload { Told = wire }.ToByteArray();
    }

    /// <summary>Parses a message. Returns null if it is not a valid status response.</summary>
    /// <param name="message">The message.</param>
    /// <param name="question">The number of the request.</param>
    public static NodeStatus? TryRead(EnvelopeBody message, out ulong question)
    {
        question = 0;
        if (TryReadPayload(message)?.Told is not { Linked.Count: <= MaxLinked } wire
            || Math.Max(wire.Name.Length, Math.Max(wire.Version.Length, wire.Role.Length)) > MaxNameLength)
            return null;

        question = wire.Number;
        return new NodeStatus(wire.Name, wire.Version, wire.Role)
        {
            IsRelay = wire.IsRelay,
            Uptime = ClampToTimeSpan(wire.UptimeMillis),
            Clients = Int(wire.Clients),
            Links = Int(wire.Links),
            Contacts = Int(wire.Contacts),
            EstimatedPeers = Int(wire.EstimatedPeers),
            Published = Long(wire.Published),
            Delivered = Long(wire.Delivered),
            Housekeeping = Long(wire.Housekeeping),
            Payloads = Long(wire.Payloads),
            Repaired = Long(wire.Repaired),
            Dropped = Long(wire.Dropped),
            BytesOut = Long(wire.BytesOut),
            MemoryMiB = Int(wire.MemoryMib),
            Hops = Int(wire.Hops),
            Linked = wire.Linked,
            Subscriptions = [.. wire.Subscriptions.Take(MaxSubscriptions).Select(Read)],
            SubscriptionCount = Int(wire.SubscriptionCount),
            Unattended = [.. wire.Unattended.Take(MaxSubscriptions).Select(Read)],
            UnattendedCount = Int(wire.UnattendedCount),
            LinksByEncryption = [.. wire.Encryption.Where(kind => kind.Key.Length <= MaxNameLength)
                .Take(MaxEncryptions)
                .Select(kind => KeyValuePair.Create(kind.Key, Int(kind.Value)))],
            Topics = [.. wire.Topics.Where(topic => topic.Key.Length <= MaxNameLength)
                .Take(MaxTopics)
                .Select(topic => KeyValuePair.Create(topic.Key, Int(topic.Value)))],
            TopicCount = Int(wire.TopicCount),
            PublishedByTopic = [.. wire.PublishedByTopic.Where(topic => topic.Key.Length <= MaxNameLength)
                .Take(MaxPublishedTopics)
                .Select(topic => KeyValuePair.Create(topic.Key, Long(topic.Value)))],
            Unread = UnreadTopics.Read(wire.Unread),
            DurableTopics = DurableTopicStatus.Read(wire.DurableTopics),
            LifeCycle = LifeCycleStatus.Read(wire.LifeCycle),
            Validation = ValidationStatus.Read(wire.Validation),
            Channels = ChannelCounts.Read(wire.Channels),
            Troubles = [.. TruncateTroubles(wire.Troubles)],
            Advice = [.. TruncateTroubles(wire.Advice)],
            SecretFingerprints = [.. wire.Secrets.Take(MaxSecretFingerprints).Select(Truncate)],
        };
    }

    internal static ulong? QuestionAnsweredBy(EnvelopeBody message) =>
        TryReadPayload(message) is { } payload ? payload.Told?.Number ?? payload.Hop?.Number ?? payload.Listeners?.Number : null;

    internal static bool IsGoodbye(EnvelopeBody message) => TryReadPayload(message)?.IsLeaving == true;

    internal static StatusPayload? TryReadPayload(EnvelopeBody message)
    {
        ArgumentNullException.ThrowIfNull(message);
        return message is { Type: StatusQuestion.MessageType, ClientId: null }
            ? ProtobufReader.TryParse(StatusPayload.Parser, message.Payload.Span)
            : null;
    }

    internal static TimeSpan ClampToTimeSpan(ulong millis) =>
        TimeSpan.FromMilliseconds(Math.Min(millis, (ulong)TimeSpan.MaxValue.TotalMilliseconds / 2));

    private static StatusSubscription Write(SubscriptionReport report) => new()
    {
        Topic = Truncate(report.Topic),
        Name = Truncate(report.Name),
        State = (uint)report.State,
        Behind = (ulong)report.Behind,
        DelayMillis = (ulong)report.Delay.TotalMilliseconds,
        Unconfirmed = (uint)report.Unconfirmed,
        Gaps = (ulong)report.Gaps,
        MayHaveLostCursor = report.MayHaveLostCursor,
        Failing = (uint)report.Failing,
        Parked = (uint)report.Parked,
        IsStalled = report.IsStalled,
        IsStuck = report.IsStuck,
        OldestFailure = report.OldestFailure is { } failure
            ? new StatusFailure { Id = failure.Id, Attempts = (uint)failure.Attempts, Cause = failure.Cause, IsParked = failure.IsParked }
            : null,
    };

    private static SubscriptionReport Read(StatusSubscription wire) =>
        new(Truncate(wire.Topic), Truncate(wire.Name), (SubscriptionState)Int(wire.State), Long(wire.Behind),
            ClampToTimeSpan(wire.DelayMillis), Int(wire.Unconfirmed), Long(wire.Gaps))
        {
            MayHaveLostCursor = wire.MayHaveLostCursor,
            Failing = Int(wire.Failing),
            Parked = Int(wire.Parked),
            IsStalled = wire.IsStalled,
            IsStuck = wire.IsStuck,
            OldestFailure = wire.OldestFailure is { } failure ? Read(failure) : null,
        };

    /// <summary>Converts a failure. Its time and retry delay are not sent, so both are zero.</summary>
    private static Failure Read(StatusFailure wire) => new(
        wire.Id, Int(wire.Attempts), wire.Cause[..Math.Min(wire.Cause.Length, Failure.MaxCauseLength)], Instant.Zero, TimeSpan.Zero,
        wire.IsParked);

    internal static string Truncate(string name) => name.Length <= MaxNameLength ? name : name[..MaxNameLength];

    private static IEnumerable<string> TruncateTroubles(IEnumerable<string> troubles) =>
        troubles.Take(MaxTroubles).Select(text => text[..Math.Min(text.Length, MaxTroubleLength)]);

    private static int Int(uint value) => (int)Math.Min(value, int.MaxValue);

    private static long Long(ulong value) => (long)Math.Min(value, long.MaxValue);
}
