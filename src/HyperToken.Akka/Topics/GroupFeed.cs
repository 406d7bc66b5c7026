using System.Text;
using Akka.Actor;
using Akka.Event;
using HyperToken.Log;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Topics;

namespace HyperToken.Topics;

/// <summary>Takes the messages of a group's subscription in the log's actor, and passes them to its dispatcher in the topics' actor.</summary>
internal sealed class GroupFeed(GroupDispatcher group, TopicHost host) : IHostedSubscriber
{
    private readonly byte[] _topic = Encoding.UTF8.GetBytes(group.Key.Topic);

    public SubscriptionKey Key => group.Key;

    public IActorRef Actor => host.Actor;

    /// <summary>The dispatcher repeats messages itself, to another member.</summary>
    public bool MayLoseMessages => false;

    public bool Wants(EnvelopeBody message) => TopicMessage.IsOf(_topic, message);

    public void OnBegun(bool isNew)
    {
        Logging.GetLogger(host.Peer.Extension.System, this).Info("This node dispatches {Group}, {Outcome}", Key, isNew ? "which begins anew" : "from its cursor on");
        Tell(group.OnBegun);
    }

    public bool TryDeliver(Delivery delivery, bool mayBeRepeated)
    {
        Tell(() => group.OnDelivery(delivery, mayBeRepeated));
        return true;
    }

    public void OnGap(LogGap gap) => Tell(() => host.Subscriptions.MemberOf(Key)?.Tell(SubscriptionGap.Of(Key, gap), ActorRefs.NoSender));

    public void OnStopping()
    {
    }

    public void OnEnded() => Tell(group.OnEnded);

    public void Refuse(Exception cause)
    {
        host.Warn($"{Key}", $"This node cannot dispatch {Key}, and tries again: {cause.Message}");
        OnEnded();
    }

    private void Tell(Action news) => host.Actor.Tell(new TopicActor.GroupNews(news), ActorRefs.NoSender);
}
