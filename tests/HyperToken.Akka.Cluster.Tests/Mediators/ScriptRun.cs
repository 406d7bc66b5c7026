using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Cluster.Tools.PublishSubscribe.Internal;

namespace HyperToken.Clustering.Tests.Mediators;

/// <summary>Plays steps against one kind of mediator, with names of its own, and describes what an application would see.</summary>
internal sealed class ScriptRun : IDisposable
{
    private static readonly string[] TopicNames = ["news", "b c/ü", "all.*"];

    private readonly TwinCluster _cluster;
    private readonly Receivers _receivers;
    private readonly CancellationTokenSource _asks = new();
    private readonly List<Step> _steps = [];
    private readonly string _name;
    private readonly bool _isOurs;
    private int _markers;

    public ScriptRun(TwinCluster cluster, int seed, bool isOurs)
    {
        (_cluster, _isOurs, _name) = (cluster, isOurs, $"{(isOurs ? "ours" : "akka")}{seed}x");
        _receivers = new Receivers(cluster.Nodes, _name);
    }

    /// <summary>Whether every object goes to all possible receivers, so that the mediator makes no choice.</summary>
    public bool RoutesToAll => _cluster.Nodes[0].Settings.Config.GetString("akka.cluster.pub-sub.routing-logic") == "broadcast";

    private int Answers =>
        _receivers.Received.Count(each => each is { Number: Receivers.Caller, Message: not (SubscribeAck or UnsubscribeAck) });

    private IEnumerable<int> Nodes => Enumerable.Range(0, _cluster.Nodes.Count);

    private IEnumerable<string> Topics => TopicNames.Select(name => $"{_name}-{name}");

    public async Task StartAsync()
    {
        await _receivers.StartAsync();
        foreach (var node in Nodes)
            MediatorOf(node).Tell(new Put(_cluster.Nodes[node].ActorOf(Props.Create<Echo>(), $"{_name}-echo-{node}")));
        foreach (var node in Nodes)
            await SpreadAsync(node);
    }

    public async Task PlayAsync(Step step)
    {
        _steps.Add(step);
        var answers = Answers;
        if (step.Verb == Verb.Restart)
            await _receivers.RestartAsync(step.Node, step.Receiver);
        else
            Tell(step, MessageOf(step, id: $"{_name}#{_steps.Count - 1}"));
        if (step.IsHasty)
            return;

        if (step.Verb is Verb.PublishWithAck or Verb.GetTopics or Verb.CountSubscribers)
            await Poll.UntilAsync(() => Answers > answers, $"{_name} has the answer to {step}");

        await FlushAsync();
        if (step.Verb <= Verb.Restart || _steps is [.., { IsHasty: true }, _])
            await SpreadAsync(step.Node);
    }

    /// <summary>Lists all deliveries, answers and dead letters so far.</summary>
    public string[] Describe()
    {
        var heard = _receivers.Received.ToArray();
        var delivered = heard.Where(each => each.Number != Receivers.Caller).Select(each => Payloads.IdOf(each.Message)).ToHashSet();
        var listings = new Queue<Step>(_steps.Where(step => step.Verb == Verb.GetTopics));

        // Akka.NET also reports a dead letter for each node whose subscribers have left, and none if Akka.Remote drops an object.
        var dead = _steps.Select((step, number) => (step, Id: $"{_name}#{number}"))
            .Where(each => each.step.Payload < Payloads.FirstLocal && !delivered.Contains(each.Id)
                && _cluster.DeadLetters.ContainsKey(each.Id))
            .Select(each => $"{each.Id} is a dead letter");
        var lines = heard.Select(each => each.Number == Receivers.Caller
            ? $"node {each.Node} is answered {DescribeAnswer(each.Message, listings)}"
            : DescribeDelivery(each.Node, each.Number, each.Message, each.Sender));
        return [.. lines.Concat(dead).Select(line => line.Replace(_name, "", StringComparison.Ordinal)).Order(StringComparer.Ordinal)];
    }

    public void Dispose()
    {
        _asks.Cancel();
        _asks.Dispose();
        _receivers.Dispose();
    }

    private IActorRef MediatorOf(int node) => _cluster.MediatorOf(node, _isOurs);

    private object MessageOf(Step step, string id)
    {
        var (topic, path) = (Topics.ElementAt(step.Topic), _receivers.PathOf(step.Receiver));
        var actor = step.IsRemote ? _receivers.OfNextNode(step.Node, step.Receiver) : _receivers[step.Node, step.Receiver];
        var group = step.Flag ? Receivers.GroupOf(step.Receiver) : null;
        var payload = Payloads.Create(step.Payload, id, actor);
        return step.Verb switch
        {
            Verb.Subscribe => new Subscribe(topic, actor, group),
            Verb.Unsubscribe => new Unsubscribe(topic, actor, group),
            Verb.Put => new Put(actor),
            Verb.Remove => new Remove(path),
            Verb.Publish => new Publish(topic, payload, step.Flag),
            Verb.PublishWithAck => new PublishWithAck(topic, payload, TimeSpan.FromMilliseconds(50), step.Flag),
            Verb.Send => new Send(path, payload, step.Flag),
            Verb.SendToAll => new SendToAll(path, payload, step.Flag),
            Verb.GetTopics => GetTopics.Instance,
            _ => new CountSubscribers(topic),
        };
    }

    private void Tell(Step step, object message)
    {
        var sender = step.Verb is Verb.Publish or Verb.Send or Verb.SendToAll ? step.Sender : SenderKind.Local;
        if (sender == SenderKind.Ask)
        {
            _ = MediatorOf(step.Node).Ask(message, _asks.Token);
            return;
        }

        MediatorOf(step.Node).Tell(message, sender switch
        {
            SenderKind.Local => _receivers[step.Node, Receivers.Caller],
            SenderKind.Remote => _receivers.OfNextNode(step.Node, Receivers.Caller),
            _ => ActorRefs.NoSender,
        });
    }

    /// <summary>Waits until all sent messages have arrived. The second round follows objects to subscribers on other nodes.</summary>
    private async Task FlushAsync()
    {
        for (var round = 0; round < 2; round++)
        {
            await Task.WhenAll(Nodes.SelectMany(
                _ => Nodes, (from, to) => MediatorOf(from).Ask(new Send($"/user/{_name}-echo-{to}", 0), Poll.Timeout)));
            if (!_isOurs)
                await Task.WhenAll(Nodes.SelectMany(_ => Topics, FlushTopicAsync));
        }

        await _receivers.FlushAsync();
        await _cluster.FlushAsync();
    }

    /// <summary>Akka.NET has an actor for each topic, with a child for each group.</summary>
    private async Task FlushTopicAsync(int node, string topic)
    {
        var path = MediatorOf(node).Path / Uri.EscapeDataString(topic);
        foreach (var each in (ActorPath[])[path, .. Enumerable.Range(0, 2).Select(i => path / Uri.EscapeDataString(Receivers.GroupOf(i)))])
            await _cluster.Nodes[node].ActorSelection(each).Ask(new Identify(null), Poll.Timeout);
    }

    /// <summary>
    /// Waits until all nodes know the subscribers of one node. Updates arrive in order, so a new topic serves as a marker.
    /// </summary>
    private async Task SpreadAsync(int changed)
    {
        var marker = $"marker-{_markers++}-{_name}";
        await MediatorOf(changed).Ask(new Subscribe(marker, _receivers[changed, Receivers.Lasting]), Poll.Timeout);
        foreach (var mediator in Nodes.Select(MediatorOf))
        {
            await Poll.UntilAsync(
                async () => (await mediator.Ask<CurrentTopics>(GetTopics.Instance, Poll.Timeout)).Topics.Contains(marker),
                $"{marker} has spread");
        }
    }

    private string DescribeDelivery(int node, int number, object message, IActorRef sender)
    {
        var id = Payloads.IdOf(message)!;
        var step = _steps[int.Parse(id.Split('#')[1])];
        var receiver = !step.IsChoice || RoutesToAll ? $"{number} of node {node}"
            : step.Verb == Verb.Send ? $"a {number}"
            : $"one of {Receivers.GroupOf(number)}";

        // A router passes on the content of an envelope, so the kind would depend on the choice.
        var kind = step.IsChoice && Payloads.Create(step.Payload, id, sender) is Akka.Routing.RouterEnvelope
            ? ""
            : Payloads.KindOf(message);
        return $"{id} reaches {receiver} as {kind} from {DescribeSender(sender, node)}";
    }

    private string DescribeSender(IActorRef sender, int receiverNode)
    {
        if (sender.Path.Name == "deadLetters")
            return "nobody";

        var node = Nodes.FirstOrDefault(
            each => ((ExtendedActorSystem)_cluster.Nodes[each]).Provider.DefaultAddress == sender.Path.Address, receiverNode);
        return $"{(sender.Path.Elements[0] == "temp" ? "a question" : sender.Path.Name)} of node {node}";
    }

    private string DescribeAnswer(object answer, Queue<Step> listings)
    {
        if (answer is CurrentTopics current)
        {
            var empty = listings.Dequeue().EmptyTopics.Select(Topics.ElementAt);
            return string.Join(
                ", ", Topics.Except(empty).Where(each => current.Topics.Contains(_isOurs ? each : Uri.EscapeDataString(each))));
        }

        return answer switch
        {
            SubscribeAck { Subscribe: var each } => $"subscribed: {each.Topic} {each.Group} {each.Ref.Path.Name}",
            UnsubscribeAck { Unsubscribe: var each } => $"unsubscribed: {each.Topic} {each.Group} {each.Ref.Path.Name}",
            PublishSucceeded succeeded => $"succeeded: {Payloads.IdOf(succeeded.Message)}",
            PublishFailed failed => $"failed: {Payloads.IdOf(failed.Message)} {failed.Reason}",
            _ => $"{answer}",
        };
    }

    private sealed class Echo : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(message);
    }
}
