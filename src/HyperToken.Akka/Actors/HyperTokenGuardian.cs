using Akka.Actor;
using HyperToken.Common;
using HyperToken.Peers;
using HyperToken.Runtime;

namespace HyperToken.Actors;

/// <summary>Starts the peers of an actor system and the actors that work with them, and restarts those that crash.</summary>
internal sealed class HyperTokenGuardian : UntypedActor
{
    private const int MaxPeerRestarts = 10;
    private static readonly TimeSpan PeerRestartWindow = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Restarts a peer that crashes; it keeps its id and its contacts, and joins again. A peer that keeps crashing stops. Akka.NET logs
    /// every crash.
    /// </summary>
    protected override SupervisorStrategy SupervisorStrategy() =>
        new OneForOneStrategy(MaxPeerRestarts, PeerRestartWindow, static _ => Directive.Restart);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case StartPeer start:
                Start(start.Blueprint);
                break;
            case StartEventSubscriber start:
                Sender.Tell(Context.ActorOf(Props.Create<SubscriberActor>(start.Peer, start.Handler).WithDeploy(Deploy.Local)));
                break;
            case StartProtocolActor start:
                Sender.Tell(Context.ActorOf(start.Props, FreeName(start.Name)));
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Start(PeerBlueprint blueprint)
    {
        if (blueprint.Network.TryReserve(blueprint.Self.Id))
            Sender.Tell(Context.ActorOf(PeerActor.Props(blueprint), FreeName($"peer-{blueprint.Self.Id.ShortId}")));
        else
            Sender.Tell(new Status.Failure(new InvalidOperationException(
                $"A peer with id {blueprint.Self.Id} runs in this actor system already.")));
    }

    /// <summary>
    /// Returns an unused actor name. Appends a number if the name is taken, by a peer with the same id prefix or by an actor that is still
    /// stopping.
    /// </summary>
    private static string FreeName(string wanted)
    {
        var name = wanted;
        for (var i = 2; !Context.Child(name).IsNobody(); i++)
            name = $"{wanted}-{i}";

        return name;
    }

    /// <summary>Start a peer. The reply is its actor.</summary>
    internal sealed record StartPeer(PeerBlueprint Blueprint) : IInternalMessage;

    /// <summary>Start an actor that calls a method for every event of a peer. The reply is the actor.</summary>
    internal sealed record StartEventSubscriber(IActorRef Peer, Action<IPeerEvent> Handler) : IInternalMessage;

    /// <summary>Start the actor of a protocol, which is restarted like a peer. The reply is the actor.</summary>
    internal sealed record StartProtocolActor(Props Props, string Name) : IInternalMessage;
}
