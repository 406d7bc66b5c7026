using Akka.Actor;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Topics;

namespace HyperToken.TopicHosts;

/// <summary>An actor that gets the objects themselves in its mailbox.</summary>
internal sealed record ActorReceiver(IActorRef Actor) : IReceiver
{
    public void Receive(TopicMessage message, ReadObject read) => Tell(read);

    public void Receive(OwnObject own) => Tell(own.Original);

    private void Tell(ReadObject read) => Actor.Tell(read.Content, read.Sender as IActorRef);
}
