using Akka.Actor;
using Akka.Cluster.Sharding;
using HyperToken.Relay.Rooms;

namespace HyperToken.Clustering.Tests;

internal sealed class Referee : ReceiveActor
{
    private ServerRoom? _room;

    public Referee(string name)
    {
        var peer = ClusterPeer.Of(Context.System).Peer;
        ReceiveAsync<string>(async _ =>
        {
            _room ??= await peer.JoinRoomAsync(name, new RoomOptions { IsExact = true, User = "referee", Receiver = Self });
            Sender.Tell(true);
        });
        ReceiveAsync<RoomEvent>(async roomEvent =>
        {
            if (roomEvent is RoomEvent.Message { Type: "goal", IsBroadcast: true, Room: var game })
                await game.SetAsync("score", game.Get<int>("score") + 1);
        });
        Receive<ReceiveTimeout>(_ =>
        {
            if (_room?.MemberCount == 1)
                Context.Parent.Tell(new Passivate(PoisonPill.Instance));
        });
        SetReceiveTimeout(TimeSpan.FromMinutes(1));
        Self.Tell(name, ActorRefs.Nobody); // enters again after a move to another node
    }

    public static IActorRef StartRegion(ActorSystem system) => ClusterSharding.Get(system).Start(
        "referees",
        name => Props.Create<Referee>(name),
        ClusterShardingSettings.Create(system).WithRememberEntities(true),
        HashCodeMessageExtractor.Create(100, message => message as string));

    protected override void PostStop() => _ = _room?.DisposeAsync().AsTask();
}
