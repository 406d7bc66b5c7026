namespace HyperToken.Clustering.Tests.Mediators;

internal enum Verb
{
    Subscribe,
    Unsubscribe,
    Put,
    Remove,
    Restart,
    Publish,
    PublishWithAck,
    Send,
    SendToAll,
    GetTopics,
    CountSubscribers,
}

internal enum SenderKind
{
    None,
    Local,
    Remote,
    Ask,
}

/// <summary>A message for the mediator of a node, or the restart of a receiver there.</summary>
internal sealed record Step(Verb Verb, int Node)
{
    public int Topic { get; init; }

    /// <summary>The number of a receiver. All nodes have one with that number, at the same path.</summary>
    public int Receiver { get; init; }

    /// <summary>Whether the receiver is that of the next node.</summary>
    public bool IsRemote { get; init; }

    /// <summary>The option of the message: a group, one to each group, local affinity, or all but this node.</summary>
    public bool Flag { get; init; }

    public int Payload { get; init; }

    public SenderKind Sender { get; init; }

    /// <summary>Whether the next step is sent before this one has taken effect.</summary>
    public bool IsHasty { get; init; }

    /// <summary>Whether the mediator chooses among several nodes, so that the node of the receiver says nothing.</summary>
    public bool IsChoice { get; init; }

    /// <summary>The topics that have lost all their subscribers. Akka.NET lists them for two more minutes.</summary>
    public int[] EmptyTopics { get; init; } = [];
}

/// <summary>
/// Makes random steps. It leaves out those for which docs/reference/mediator.md names a difference, and so tracks who listens.
/// </summary>
internal sealed class Script(int seed, int nodes)
{
    public const int Topics = 3;

    private readonly Random _random = new(seed);
    private readonly HashSet<Step> _subscribed = [];
    private readonly HashSet<Step> _everSubscribed = [];
    private readonly HashSet<(int Node, int Receiver)> _put = [];
    private readonly HashSet<(int Node, int Receiver)> _everPut = [];

    public IEnumerable<Step> Steps(int count)
    {
        while (count > 0)
        {
            var step = NextStep();
            foreach (var each in _random.Next(6) == 0 ? AmongPublications(step) : IsComparable(step) ? [step] : [])
            {
                count--;
                yield return Track(each);
            }
        }
    }

    private Step NextStep()
    {
        Verb[] verbs = [.. Enum.GetValues<Verb>(), Verb.Subscribe, Verb.Subscribe, Verb.Put, Verb.Publish, Verb.Publish];
        var step = new Step(verbs[_random.Next(verbs.Length)], _random.Next(nodes))
        {
            Topic = _random.Next(Topics),
            Receiver = _random.Next(Receivers.Count),
            Flag = _random.Next(3) == 0,
        };
        return step.Verb switch
        {
            Verb.Unsubscribe when _subscribed.Count > 0 => _subscribed.ElementAt(_random.Next(_subscribed.Count)) with { Verb = step.Verb },
            Verb.Subscribe or Verb.Put => step with { IsRemote = nodes > 1 && step.Receiver == Receivers.Lasting && _random.Next(2) == 0 },
            Verb.Restart => step with { Receiver = Receivers.Restarting },
            Verb.PublishWithAck => step with { Payload = _random.Next(Payloads.Count), Sender = SenderKind.Local },
            Verb.Publish or Verb.Send or Verb.SendToAll =>
                step with { Payload = _random.Next(Payloads.Count), Sender = (SenderKind)_random.Next(4) },
            _ => step,
        };
    }

    /// <summary>An object goes to the subscribers that exist when the mediator handles it, not to later ones.</summary>
    private IEnumerable<Step> AmongPublications(Step step)
    {
        var plain = new Step(Verb.Subscribe, step.Node) { Topic = step.Topic, Receiver = step.Receiver, IsHasty = true };
        var (add, send, remove) = step.Flag ? (Verb.Put, Verb.SendToAll, Verb.Remove) : (Verb.Subscribe, Verb.Publish, Verb.Unsubscribe);
        Verb[] verbs = [send, add, send, remove];
        return [.. verbs.Select(verb => plain with { Verb = verb }), plain with { Verb = send, IsHasty = false }];
    }

    private bool IsComparable(Step step)
    {
        var isLocal = step.Payload >= Payloads.FirstLocal;
        var listening = _subscribed.Where(each => each.Topic == step.Topic && each.Flag == step.Flag).ToArray();
        var hasEmptyGroup = _everSubscribed.Any(earlier => earlier.Topic == step.Topic && earlier.Flag
            && !listening.Any(each => each.Node == earlier.Node
                && Receivers.GroupOf(each.Receiver) == Receivers.GroupOf(earlier.Receiver)));
        return step switch
        {
            { Verb: Verb.Unsubscribe } => _everSubscribed.Contains(step with { Verb = Verb.Subscribe }),
            { Verb: Verb.Publish or Verb.PublishWithAck, Flag: true } => !hasEmptyGroup && (!isLocal || nodes == 1),
            { Verb: Verb.PublishWithAck } => listening.Any(each => !isLocal || each.Node == step.Node)
                || !_everSubscribed.Any(each => each.Topic == step.Topic),
            { Verb: Verb.Send, Flag: true } when _everPut.Contains((step.Node, step.Receiver)) => _put.Contains((step.Node, step.Receiver)),
            { Verb: Verb.Send } => !isLocal || nodes == 1,
            _ => true,
        };
    }

    private Step Track(Step step)
    {
        var subscription = step with { Verb = Verb.Subscribe, IsHasty = false };
        switch (step.Verb)
        {
            case Verb.Subscribe:
                _subscribed.Add(subscription);
                _everSubscribed.Add(subscription);
                break;
            case Verb.Unsubscribe:
                _subscribed.Remove(subscription);
                break;
            case Verb.Put when !step.IsRemote:
                _put.Add((step.Node, step.Receiver));
                _everPut.Add((step.Node, step.Receiver));
                break;
            case Verb.Remove:
                _put.Remove((step.Node, step.Receiver));
                break;
            case Verb.Restart:
                _subscribed.RemoveWhere(each => each.Node == step.Node && each.Receiver == step.Receiver);
                _put.Remove((step.Node, step.Receiver));
                break;
            case Verb.GetTopics:
                return step with { EmptyTopics = [.. TopicsOf(_everSubscribed).Except(TopicsOf(_subscribed))] };
            case Verb.Send:
                return step with { IsChoice = !step.Flag || !_put.Contains((step.Node, step.Receiver)) };
            case Verb.Publish or Verb.PublishWithAck:
                return step with { IsChoice = step.Flag };
        }

        return step;

        static IEnumerable<int> TopicsOf(HashSet<Step> subscriptions) => subscriptions.Select(each => each.Topic);
    }
}
