using System.Text.Json.Serialization;
using HyperToken.Inspection;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Topics;
using HyperToken.TopicHosts;
using HyperToken.Topics;

namespace HyperToken.Operations;

/// <summary>Shows who subscribes to the topics of a network, and the state of the durable ones.</summary>
internal sealed class TopicsQuery(HyperTokenPeer peer) : IInspectionQuery
{
    private const int MaxRows = 1000;
    private const int MaxAskedNodes = 2000;

    /// <summary>
    /// The registry also knows the nodes that answer no status requests, and the names of silent ones. But it opens a session between any
    /// two nodes, for good.
    /// </summary>
    private const int MaxNodesToStartRegistry = 32;

    /// <summary>The wait ends sooner unless a node is silent.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(5);

    public string Name => "topics";

    public string Argument => "[TOPIC]";

    public string Does => "who subscribes to a topic or to any, on all nodes";

    public bool AsksOthers => true;

    public async Task<object> AnswerAsync(string argument, CancellationToken stop)
    {
        if (!TopicsHandle.IsPrivateNetwork(peer.Contact, peer.Settings))
            throw new InspectionException(
                "This network has no topics: they need a cluster, hypertoken.network-secret or hypertoken.allowed-peers.");
        var report = await peer.InspectAsync().ConfigureAwait(false);
        if (report.EstimatedPeers > MaxAskedNodes)
        {
            throw new InspectionException(
                $"Subscribers are listed only in networks of up to {MaxAskedNodes} peers. 'hypertoken status' shows a sample.");
        }

        var view = await ListAsync(argument, report.EstimatedPeers).ConfigureAwait(false);
        return report.Log.DurableTopics.Any(each => Selects(argument, each.Name))
            ? view with { DurableTopics = await AskReplicasAsync(argument, stop).ConfigureAwait(false) }
            : view;
    }

    private static bool Selects(string argument, string declared) =>
        argument.Length == 0 || argument == declared || TopicPattern.Matches(declared, argument);

    private async Task<TopicsView> ListAsync(string argument, int peers)
    {
        var usesRegistry = peers <= MaxNodesToStartRegistry
            || (peers <= SessionTable.MaxNodes && await peer.Messaging.HasRegistryAsync().ConfigureAwait(false));
        return await (usesRegistry ? ReadRegistryAsync(argument) : AskEachNodeAsync(argument)).ConfigureAwait(false);
    }

    private async Task<TopicsView> ReadRegistryAsync(string argument)
    {
        var topics = await HyperTokenTopics.StartAsync(peer).ConfigureAwait(false);
        var list = await topics.ListenersWithSilentNodesAsync(argument.Length > 0 ? argument : null).ConfigureAwait(false);
        return ViewOf(list.Listeners, leftOut: 0, list.SilentNodes);
    }

    /// <summary>Embedded peers answer only if their application has started a <see cref="NetworkStatus"/>.</summary>
    private async Task<TopicsView> AskEachNodeAsync(string argument)
    {
        var status = await NetworkStatus.StartAsync(peer).ConfigureAwait(false);
        var question = new ListenerQuestion(new StatusQuestion((ulong)Random.Shared.NextInt64(), Share: 1), argument);
        using var responses = status.CollectResponses(question.Status, ListenerQuestion.TryReadAnswer, MaxAskedNodes);
        var reach = await status.BroadcastAndCountAsync(question.ToPayload()).ConfigureAwait(false);
        var answers = await responses.WaitForAsync(reach, AnswerTimeout).ConfigureAwait(false);

        var own = await peer.Messaging.ListOwnListenersAsync().ConfigureAwait(false);
        var listeners = ListenerInfo.Sort(own.Where(question.Selects).Concat(answers.SelectMany(answer => answer.Content.Listeners)));
        var silent = reach.Reached - answers.Length;
        string[] silentNodes = silent > 0 ? [$"{silent} of {reach.Reached} other nodes"] : reach.IsComplete ? [] : ["an unknown number"];
        return ViewOf(listeners, answers.Sum(answer => answer.Content.More), silentNodes);
    }

    private TopicsView ViewOf(ListenerInfo[] listeners, long leftOut, IReadOnlyList<string> silentNodes) => new(
        peer.Id.ToString(),
        [.. listeners.Take(MaxRows).Select(ListenerView.Of)],
        int.CreateSaturating(leftOut + Math.Max(0, listeners.Length - MaxRows)),
        silentNodes);

    private async Task<DurableTopicView[]?> AskReplicasAsync(string argument, CancellationToken stop)
    {
        var status = await NetworkStatus.StartAsync(peer).ConfigureAwait(false);
        return (await status.AskAsync(stop).ConfigureAwait(false)).DurableTopics?.Where(each => Selects(argument, each.Topic)).ToArray();
    }
}

/// <summary>The answer to <c>topics</c>.</summary>
/// <param name="Id">The peer that answers.</param>
/// <param name="Subscribers">The subscribers, by topic and node.</param>
/// <param name="More">The number of rows that are left out.</param>
/// <param name="SilentNodes">The nodes that have not answered. Their subscribers may be missing or out of date.</param>
internal sealed record TopicsView(string Id, IReadOnlyList<ListenerView> Subscribers, int More, IReadOnlyList<string> SilentNodes)
{
    /// <summary>The durable topics, or null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<DurableTopicView>? DurableTopics { get; init; }
}

/// <summary>Shows the actors of one node that listen in the same way.</summary>
/// <param name="Topic">The topic, the pattern, or the name under which they have registered.</param>
/// <param name="Kind">One of <c>topic</c>, <c>pattern</c>, <c>named</c>, <c>group</c> and <c>actor</c>.</param>
/// <param name="Name">The name of their subscription or group, or null.</param>
/// <param name="Node">Their node.</param>
/// <param name="Actors">Their number.</param>
internal sealed record ListenerView(string Topic, string Kind, string? Name, string Node, int Actors)
{
    public static ListenerView Of(ListenerInfo listener)
    {
        var (kind, topic, label, _) = listener.Registration;
        return new ListenerView(
            TopicOrPattern.ToDisplayName(topic), kind is RegistrationKind.Member or RegistrationKind.Queue
                ? "group"
                : ViewFormat.Of(kind), label.Length > 0 ? label : null, listener.Node, listener.Count);
    }
}
