using Akka.Actor;
using Akka.Hosting;
using HyperToken;
using HyperToken.Overlay.Identity;
using HyperToken.Seeds;
using HyperToken.Serializers;
using HyperToken.Topics;

namespace Shop;

/// <summary>Packs the orders. The warehouse is outside the cluster, and joins the overlay through the nodes' web servers.</summary>
internal static class Warehouse
{
    public static IHost Create(string[] args)
    {
        var builder = Host.CreateApplicationBuilder(args);
        var settings = builder.Configuration;
        settings.AddShopDefaults();
        builder.Services.AddAkka("warehouse", akka => akka
            .AddHocon($$"""
                akka.loglevel = ERROR
                {{settings.SecretHocon()}}
                hypertoken.broadcast.catch-up = on      # also receive orders published before this peer joined
                """, HoconAddMode.Prepend)
            .WithHyperion<IShopEvent>()
            .AddStartup(async (system, _) =>
            {
                var peer = await system.HyperToken().StartPeerAsync(new PeerOptions { Keys = KeyPair.Generate() });
                var topics = await HyperTokenTopics.StartAsync(peer);
                system.ActorOf(Props.Create(() => new Packer(peer, topics)));
                await SeedKeeper.StartAsync(peer, new SeedOptions { Sources = [.. settings.Words("nodes").Select(SeedSource.Parse)] });
            }));
        return builder.Build();
    }

    private sealed class Packer : ReceiveActor, IWithTimers
    {
        public Packer(HyperTokenPeer peer, HyperTokenTopics topics)
        {
            topics.Subscribe(Order.NewsTopic, Self);
            Receive<Order>(order => !order.IsPacked, order =>
            {
                Console.WriteLine($"warehouse hears: {order.Article} was ordered at {order.TakenBy}");
                Timers.StartSingleTimer(order.Id, new Packed(order), TimeSpan.FromSeconds(1));
            });
            ReceiveAsync<Packed>(packed => (packed.Order with { IsPacked = true }).AnnounceAsync(peer, topics));
        }

        public ITimerScheduler Timers { get; set; } = null!;

        private sealed record Packed(Order Order);
    }
}
