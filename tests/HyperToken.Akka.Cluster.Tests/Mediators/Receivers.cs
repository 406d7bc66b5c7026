using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Routing;

namespace HyperToken.Clustering.Tests.Mediators;

/// <summary>The actors of one run on all nodes, one of each kind that Akka.NET treats differently, and what they have received.</summary>
internal sealed class Receivers : IDisposable
{
    /// <summary>A plain actor that is also subscribed through other nodes.</summary>
    public const int Lasting = 0;

    /// <summary>A plain actor that scripts stop, and start again under the same name.</summary>
    public const int Restarting = 1;

    public const int Router = 2;

    /// <summary>An actor that another node has deployed.</summary>
    public const int Deployed = 3;

    /// <summary>The number of the kinds above.</summary>
    public const int Count = 4;

    /// <summary>The sender of messages, which gets the mediator's answers.</summary>
    public const int Caller = 4;

    /// <summary>The arguments of a deployed actor travel over Akka.Remote, so it finds its run by name.</summary>
    private static readonly ConcurrentDictionary<string, Receivers> Runs = new();

    private readonly ConcurrentDictionary<(int Node, int Number), IActorRef> _started = new();
    private readonly Dictionary<(int Node, int Number), IActorRef> _actors = [];
    private readonly IReadOnlyList<ActorSystem> _nodes;
    private readonly string _run;

    public Receivers(IReadOnlyList<ActorSystem> nodes, string run) => (_nodes, _run, Runs[run]) = (nodes, run, this);

    public ConcurrentQueue<(int Node, int Number, object Message, IActorRef Sender)> Received { get; } = new();

    public IActorRef this[int node, int number] => _actors[(node, number)];

    public static string GroupOf(int number) => number % 2 == 0 ? "workers" : "a b/c";

    public string PathOf(int number) => $"/user/{_run}-{number}";

    /// <summary>Returns the reference that a node has for an actor of the next one.</summary>
    public IActorRef OfNextNode(int node, int number)
    {
        var next = (node + 1) % _nodes.Count;
        var path = this[next, number].Path.ToSerializationFormatWithAddress(AddressOf(next));
        return ((ExtendedActorSystem)_nodes[node]).Provider.ResolveActorRef(path);
    }

    public async Task StartAsync()
    {
        for (var node = 0; node < _nodes.Count; node++)
        {
            for (var number = 0; number <= Caller; number++)
                await StartAsync(node, number);
        }
    }

    public async Task RestartAsync(int node, int number)
    {
        await this[node, number].GracefulStop(Poll.Timeout);
        await Poll.UntilAsync(
            async () => await _nodes[node].ActorSelection(PathOf(number)).Ask<ActorIdentity>(new Identify(null)) is { Subject: null }
                && ((ExtendedActorSystem)_nodes[node]).Guardian.GetChild([$"{_run}-{number}"]).IsNobody(),
            "the name is free");
        await StartAsync(node, number);
    }

    /// <summary>Completes when all receivers have drained their mailboxes.</summary>
    public Task FlushAsync() => Task.WhenAll(_actors.Values.Select(actor => actor.Ask(new Ping(), Poll.Timeout)));

    public void Dispose() => Runs.TryRemove(_run, out _);

    private Address AddressOf(int node) => ((ExtendedActorSystem)_nodes[node]).Provider.DefaultAddress;

    private async Task StartAsync(int node, int number)
    {
        var (props, name) = (Props.Create<Receiver>(_run, node, number), $"{_run}-{number}");
        if (number == Deployed && _nodes.Count > 1)
        {
            _nodes[(node + 1) % _nodes.Count].ActorOf(props.WithDeploy(new Deploy(new RemoteScope(AddressOf(node)))), name);
            await Poll.UntilAsync(() => _started.ContainsKey((node, number)), "the deployed actor has started");
            _actors[(node, number)] = _started[(node, number)];
        }
        else
        {
            _actors[(node, number)] = _nodes[node].ActorOf(number == Router ? props.WithRouter(new RoundRobinPool(1)) : props, name);
        }
    }

    private sealed record Ping;

    private sealed class Receiver(string run, int node, int number) : UntypedActor
    {
        private readonly Receivers _all = Runs[run];

        protected override void PreStart() => _all._started[(node, number)] = Self;

        protected override void OnReceive(object message)
        {
            if (message is Ping)
                Sender.Tell(message);
            else
                _all.Received.Enqueue((node, number, message, Sender));
        }
    }
}
