using Akka.Actor;
using Akka.Event;
using HyperToken.Messaging.Parts;
using HyperToken.Messaging.Wiring;

namespace HyperToken.Components;

/// <summary>Buffers the signals of one actor for the other parts of its node (peer, log, topics), and sends each part one batch.</summary>
internal sealed class SignalOutbox : INodeOutput
{
    private readonly List<Addressee> _addressees = [];

    public void AddPart(NodePart part, IActorRef actor)
    {
        if (!_addressees.Exists(each => each.Part == part))
            _addressees.Add(new Addressee(part, actor));
    }

    /// <summary>Returns the actor of a part, or nobody if that has not started.</summary>
    public IActorRef ActorOf(NodePart part) => _addressees.Find(each => each.Part == part)?.Actor ?? ActorRefs.Nobody;

    public void Signal(NodeSignal signal) => Signal(signal, NodeWiring.AddresseesOf(signal));

    /// <summary>
    /// Buffers a signal for the given parts. A part that has not started gets nothing; it learns the state of the peer when it starts.
    /// </summary>
    public void Signal(NodeSignal signal, NodePart to)
    {
        foreach (var addressee in _addressees)
        {
            if (to.HasFlag(addressee.Part))
                (addressee.Batch ??= []).Add(signal);
        }
    }

    public void Flush()
    {
        foreach (var addressee in _addressees)
        {
            if (addressee.Batch is { } batch)
                addressee.Actor.Tell(new SignalBatch(batch), ActorRefs.NoSender);

            addressee.Batch = null;
        }
    }

    private sealed record Addressee(NodePart Part, IActorRef Actor)
    {
        public List<NodeSignal>? Batch { get; set; }
    }
}

/// <summary>Carries signals from one part of a node to another. It may come after its receiver has stopped.</summary>
internal sealed record SignalBatch(List<NodeSignal> Signals) : IDeadLetterSuppression, INoSerializationVerificationNeeded
{
    /// <summary>
    /// Handles each signal. Throws only after the last one, so an exception loses one signal and not the rest of the batch.
    /// </summary>
    public void HandleAll(Action<NodeSignal> handle)
    {
        List<Exception>? failures = null;
        foreach (var signal in Signals)
        {
            try
            {
                handle(signal);
            }
            catch (Exception failure)
            {
                (failures ??= []).Add(failure);
            }
        }

        if (failures is not null)
            throw new AggregateException(failures);
    }
}

/// <summary>Carries one signal from the application or the cluster.</summary>
internal sealed record ExternalSignal(NodeSignal Signal) : IDeadLetterSuppression, INoSerializationVerificationNeeded
{
    /// <summary>Returns the signal. If it is a request, the sender becomes its caller.</summary>
    public NodeSignal SignalWithSender(IActorRef sender) =>
        Signal is NodeRequest request && !sender.IsNobody() && sender is not DeadLetterActorRef
            ? request with { Caller = new HostHandle(sender) }
            : Signal;
}

/// <summary>Introduces the log and the topics of a node to each other.</summary>
internal sealed record PartStarted(NodePart Part, IActorRef Actor) : NodeSignal;
