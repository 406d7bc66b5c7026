using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Configuration;
using HyperToken.Clustering;
using HyperToken.Overlay.Broadcast;
using HyperToken.Peers;
using Membership = Akka.Cluster.Cluster;

namespace HyperToken.Benchmarks.Publishing;

/// <summary>A node of an Akka cluster that publishes and subscribes through one of the measured systems.</summary>
internal sealed class AkkaNode(Contender contender, string hocon)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly ActorSystem _system = ActorSystem.Create("publish", ConfigurationFactory.ParseString($$"""
        akka {
          loglevel = ERROR
          actor.provider = cluster
          remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }
        }
        {{(contender == Contender.Direct ? "hypertoken.link.cluster-port = 0" : "")}}
        {{(contender == Contender.Selective ? "hypertoken.topics.selective = [\"from.*\"]" : "")}}
        {{hocon}}
        """).WithFallback(DistributedPubSub.DefaultConfig()));

    public string Address => Membership.Get(_system).SelfAddress.ToString();

    public async Task<Send> JoinAsync(string seed, string topic, IReadOnlyList<Inbox> inboxes)
    {
        var membership = Membership.Get(_system);
        membership.Join(Akka.Actor.Address.Parse(seed));
        while (membership.State.Members.Count(member => member.Status == MemberStatus.Up) <= inboxes.Count)
            await Task.Delay(PollInterval);

        if (contender == Contender.PubSub)
            return await UseAsync(DistributedPubSub.Get(_system).Mediator, topic, inboxes);
        if (contender == Contender.Mediator)
            return await UseAsync(HyperTokenPubSub.Get(_system).Mediator, topic, inboxes);

        var node = await ClusterPeer.StartAsync(
            _system, new ClusterPeerOptions { Validator = contender == Contender.Validated ? (_, _) => new(MessageVerdict.Accept) : null });
        if (contender.UsesBroadcasts)
            return await UseAsync(node.Peer, topic, inboxes);

        await Task.WhenAll(inboxes.Select(inbox => node.Topics.SubscribeAsync(inbox.Topic, SubscriberFor(inbox))));
        return message => new ValueTask(node.Topics.PublishAsync(topic, message));
    }

    private static async Task<Send> UseAsync(HyperTokenPeer peer, string topic, IReadOnlyList<Inbox> inboxes)
    {
        var inboxOf = inboxes.ToDictionary(inbox => inbox.Topic);
        await peer.SubscribeAsync(peerEvent =>
        {
            if (peerEvent is MessageReceived { Body: var body } && inboxOf.TryGetValue(body.Type, out var inbox))
                inbox.OnReceived(body.Payload.Span);
        });
        return message => new ValueTask(peer.BroadcastAsync(topic, (byte[])message));
    }

    private async Task<Send> UseAsync(IActorRef mediator, string topic, IReadOnlyList<Inbox> inboxes)
    {
        await Task.WhenAll(inboxes.Select(inbox => mediator.Ask<SubscribeAck>(new Subscribe(inbox.Topic, SubscriberFor(inbox)))));
        return message =>
        {
            mediator.Tell(new Publish(topic, message));
            return ValueTask.CompletedTask;
        };
    }

    private IActorRef SubscriberFor(Inbox inbox) => _system.ActorOf(Props.Create(() => new Subscriber(inbox)));

    private sealed class Subscriber(Inbox inbox) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is byte[] bytes)
                inbox.OnReceived(bytes);
            else if (message is Cluster.Payload.JsonOrder)
                inbox.Count();
        }
    }
}
