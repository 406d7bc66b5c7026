using Akka.Actor;
using HyperToken.Actors;
using HyperToken.Messaging.Hosting;
using HyperToken.Overlay;

namespace HyperToken.TopicHosts;

/// <summary>Posts calls to the actor that runs one part of a node.</summary>
internal sealed class ActorMailbox<TPart>(IActorRef actor) : IMailbox<TPart>
{
    public void Post(params IReadOnlyList<Action<TPart>> calls) => actor.Tell(new Calls<TPart>(calls), ActorRefs.NoSender);
}

/// <summary>The message of an <see cref="ActorMailbox{TPart}"/>. It may come after its receiver has stopped.</summary>
internal sealed class Calls<TPart>(IReadOnlyList<Action<TPart>> calls) : IProtocolMessage
{
    /// <summary>Runs each call. Throws only after the last one, so an exception loses one call and not the rest.</summary>
    public void RunOn(TPart part, Instant now)
    {
        var component = part as INodeComponent;
        List<Exception>? failures = null;
        for (var i = 0; i < calls.Count; i++)
        {
            try
            {
                component?.BeginInput(now);
                calls[i](part);
            }
            catch (Exception failure) when (calls.Count > 1)
            {
                (failures ??= []).Add(failure);
            }
        }

        if (failures is not null)
            throw new AggregateException(failures);
    }
}
