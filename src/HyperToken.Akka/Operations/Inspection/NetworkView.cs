using System.ComponentModel;
using System.Text.Json.Serialization;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Topics;
using HyperToken.Operations;
using HyperToken.Overlay.Identity;

namespace HyperToken.Inspection;

/// <summary>Shows a network as one peer sees it. This is the answer to <c>network</c>.</summary>
/// <param name="Id">The id of the peer that has asked the others.</param>
/// <param name="Peers">
/// The number of peers that the request is known to have reached, this one included. It is never below the number of answers.
/// </param>
/// <param name="IsWhole">Whether the request reached every subtree, no peer is missing, and this peer is not isolated.</param>
/// <param name="IsSample">Whether only some peers were asked to answer, because the network is large.</param>
/// <param name="Nodes">The answers, this peer's own first. Peers without a <see cref="NetworkStatus"/> do not answer.</param>
/// <param name="Missing">
/// Peers that responded or were lost as neighbours within the last ten minutes, and do not respond now: they have crashed or are cut off.
/// Excludes peers that shut down gracefully or were replaced by a new peer, as after a restart. Empty in a sample.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NetworkView(
    string Id, long Peers, bool IsWhole, bool IsSample, IReadOnlyList<NodeView> Nodes, IReadOnlyList<MissingNode> Missing)
{
    /// <summary>Why this peer is not in the network that it should join; null if it is, or was given none.</summary>
    public string? WhyAlone { get; init; }

    /// <summary>Whether the count has finished. Otherwise there may be more <see cref="Peers"/>.</summary>
    [JsonInclude]
    internal bool IsCounted { get; init; }

    /// <summary>Peers that have shut down gracefully within the last ten minutes, and were not replaced.</summary>
    [JsonInclude]
    internal IReadOnlyList<MissingNode> Left { get; init; } = [];

    /// <summary>The region of this peer, or null. The responses of the other peers do not include theirs.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Region { get; init; }

    /// <summary>The durable topics, or null if there are none.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<DurableTopicView>? DurableTopics { get; init; }

    /// <summary>The topics that are published to, and that no node is known to read.</summary>
    [JsonInclude]
    internal IReadOnlyList<TopicWithoutSubscriber> WithoutSubscriber { get; init; } = [];

    /// <summary>Whether any one node may be stopped now.</summary>
    [JsonInclude]
    internal StopAdvice? Stop { get; init; }
}

/// <summary>A peer that does not answer any more.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Name">The name of its process, or its address if it has not sent its name lately.</param>
/// <param name="Seconds">How long ago it answered last, or was lost as a neighbour.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MissingNode(string Id, string Name, double Seconds);

/// <summary>Shows one peer of a network.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Name">The name of its process.</param>
/// <param name="Version">Its version of HyperToken.</param>
/// <param name="Role">
/// Its role: <c>leaf</c>, <c>candidate</c> or <c>supernode</c>; <c>server</c> or <c>leaf</c> in a network without roles.
/// </param>
/// <param name="IsRelay">Whether clients can connect to it.</param>
/// <param name="UptimeMs">How long ago it was started, in milliseconds.</param>
/// <param name="Clients">The clients that are connected to it.</param>
/// <param name="Links">Its open links.</param>
/// <param name="Contacts">The contacts in its routing table.</param>
/// <param name="EstimatedPeers">Its estimate of the network's size; 0 while it has none.</param>
/// <param name="Published">Messages that it has published.</param>
/// <param name="Delivered">Broadcasts that it has received, each once.</param>
/// <param name="Payloads">Copies of broadcasts that it has received.</param>
/// <param name="Repaired">Broadcasts that it had missed and fetched later.</param>
/// <param name="Dropped">Payloads that its links have lost.</param>
/// <param name="BytesOut">Bytes that its links have sent.</param>
/// <param name="MemoryMiB">The memory of its process.</param>
/// <param name="Hops">Hops that the request made to reach it; 0 for the requesting peer.</param>
/// <param name="AnswerMs">Time until its answer arrived, in milliseconds.</param>
/// <param name="Linked">The first 16 digits of the ids of peers to which it has links, up to 32.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodeView(
    string Id,
    string Name,
    string Version,
    string Role,
    bool IsRelay,
    double UptimeMs,
    int Clients,
    int Links,
    int Contacts,
    int EstimatedPeers,
    long Published,
    long Delivered,
    long Payloads,
    long Repaired,
    long Dropped,
    long BytesOut,
    int MemoryMiB,
    int Hops,
    double AnswerMs,
    IReadOnlyList<string> Linked)
{
    /// <summary>Its named subscriptions that have failed messages, or are furthest behind.</summary>
    [JsonInclude]
    internal IReadOnlyList<SubscriptionView> Subscriptions { get; init; } = [];

    /// <summary>The number of all its named subscriptions.</summary>
    [JsonInclude]
    internal int SubscriptionCount { get; init; }

    /// <summary>Some of the subscriptions and groups that have a backlog and run nowhere. One node reports them for all.</summary>
    [JsonInclude]
    internal IReadOnlyList<UnattendedView> Unattended { get; init; } = [];

    /// <summary>The total number of unattended subscriptions and groups.</summary>
    [JsonInclude]
    internal int UnattendedCount { get; init; }

    /// <summary>How many of its links over a network have each kind of encryption.</summary>
    [JsonInclude]
    internal IReadOnlyDictionary<string, int> Encryption { get; init; } = new Dictionary<string, int>();

    /// <summary>Its subscriber counts, for the topics and patterns with the most subscribers.</summary>
    [JsonInclude]
    internal IReadOnlyDictionary<string, int> Topics { get; init; } = new Dictionary<string, int>();

    /// <summary>The number of all its topics and patterns with subscribers.</summary>
    [JsonInclude]
    internal int TopicCount { get; init; }

    /// <inheritdoc cref="NodeStatus.PublishedByTopic"/>
    [JsonInclude]
    internal IReadOnlyDictionary<string, long> PublishedByTopic { get; init; } = new Dictionary<string, long>();

    /// <inheritdoc cref="NodeStatus.Housekeeping"/>
    [JsonInclude]
    internal long Housekeeping { get; init; }

    /// <summary>Null if its answer has none.</summary>
    [JsonInclude]
    internal LifeCycleView? LifeCycle { get; init; }

    /// <summary>Null if it has no validator.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal ValidatorCounts? Validator { get; init; }

    /// <inheritdoc cref="NodeStatus.Channels"/>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal ChannelCounts? Channels { get; init; }

    /// <summary>Its bans with the most time left.</summary>
    [JsonInclude]
    internal IReadOnlyList<BanView> Bans { get; init; } = [];

    /// <summary>The number of all its bans.</summary>
    [JsonInclude]
    internal int BanCount { get; init; }

    /// <summary>Its problems, each with a remedy.</summary>
    [JsonInclude]
    internal IReadOnlyList<string> Troubles { get; init; } = [];

    /// <summary>Advice for production. Nothing is wrong yet.</summary>
    [JsonInclude]
    internal IReadOnlyList<string> Advice { get; init; } = [];

    /// <summary>The fingerprints of its network secrets, the one in use first.</summary>
    [JsonInclude]
    internal IReadOnlyList<string> Secrets { get; init; } = [];

    internal static NodeView Of(PeerId id, NodeStatus status, double answerMs) => new(
        id.ToString(), status.Name, status.Version, status.Role, status.IsRelay, Math.Round(status.Uptime.TotalMilliseconds),
        status.Clients,
        status.Links, status.Contacts, status.EstimatedPeers, status.Published, status.Delivered, status.Payloads, status.Repaired,
        status.Dropped,
        status.BytesOut, status.MemoryMiB, status.Hops, Math.Round(answerMs, 1),
        [.. status.Linked.Select(prefix => prefix.ToString("x16"))])
    {
        Subscriptions = [.. status.Subscriptions.Select(SubscriptionView.Of)],
        SubscriptionCount = status.SubscriptionCount,
        Unattended = [.. status.Unattended.Select(UnattendedView.Of)],
        UnattendedCount = status.UnattendedCount,
        Encryption = status.LinksByEncryption.ToDictionary(),
        Topics = status.Topics.ToDictionary(),
        TopicCount = status.TopicCount,
        PublishedByTopic = status.PublishedByTopic.ToDictionary(),
        LifeCycle = status.LifeCycle is { } lifeCycle ? LifeCycleView.Of(lifeCycle) : null,
        Housekeeping = status.Housekeeping,
        Validator = status.Validation?.Validator,
        Bans = [.. status.Validation?.Bans.Select(BanView.Of) ?? []],
        BanCount = status.Validation?.BanCount ?? 0,
        Channels = status.Channels,
        Troubles = status.Troubles,
        Advice = status.Advice,
        Secrets = status.SecretFingerprints,
    };
}
