using Akka.Actor;
using HyperToken.Topics;

namespace HyperToken.SignalR;

/// <summary>
/// Carries each <see cref="Envelope"/> of one hub between nodes. One actor receives them all. It is registered under one name for each
/// <see cref="Target"/> on this node, such as a connection, a group or a user.
/// </summary>
internal sealed class Backplane(ActorSystem system, ITopics topics, Type hub) : IDisposable
{
    private static readonly SendOptions ToOthers = new() { SkipsThisNode = true, Sender = ActorRefs.Nobody };

    private readonly string _prefix = $"hypertoken.signalr/{hub}/";
    private IActorRef _inbox = ActorRefs.Nobody;

    /// <param name="receive">Gets one message at a time, in the order in which each node has sent them. It must not throw.</param>
    public void Start(Action<object> receive) => _inbox = system.ActorOf(Props.Create(() => new Inbox(receive)).WithDeploy(Deploy.Local));

    /// <summary>Registers a target. The task completes when the other nodes route the target's messages to this node.</summary>
    public Task RegisterAsync(string target) => topics.RegisterAsync(_prefix + target, _inbox);

    public Task UnregisterAsync(string target) => topics.UnregisterAsync(_prefix + target, _inbox);

    /// <summary>
    /// Sends an envelope to the other nodes that have its target. The task completes immediately unless there is back-pressure.
    /// </summary>
    public Task SendAsync(Envelope envelope) =>
        topics.SendToAllAsync(_prefix + envelope.Target, envelope.ToBytes(), ToOthers with { EndsWhenAccepted = true });

    /// <summary>Like <see cref="SendAsync"/>, but waits for the routing, and returns false if no other node has the target.</summary>
    public Task<bool> TrySendAsync(Envelope envelope) => topics.SendToAllAsync(_prefix + envelope.Target, envelope.ToBytes(), ToOthers);

    public void Dispose() => _inbox.Tell(PoisonPill.Instance, ActorRefs.NoSender);

    private sealed class Inbox(Action<object> receive) : UntypedActor
    {
        protected override void OnReceive(object message) => receive(message);
    }
}
