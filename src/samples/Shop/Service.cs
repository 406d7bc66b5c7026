using Akka.Actor;
using Akka.Hosting;
using HyperToken.Clustering;
using HyperToken.Relay;
using HyperToken.Serializers;
using HyperToken.Topics;

namespace Shop;

/// <summary>A web service, and one node of the shop's cluster.</summary>
internal static class Service
{
    public static WebApplication Create(string[] args)
    {
        var builder = WebApplication.CreateBuilder(args);
        var (name, url) = (builder.Configuration["name"]!, builder.Configuration["urls"]!);
        builder.Services.AddHealthChecks();
        builder.Services.AddSingleton<PriceList>().AddScoped<Ledger>();
        builder.Services.AddAkka("shop", akka => akka
            .AddHocon($$"""
                akka {
                  loglevel = ERROR
                  actor.provider = cluster
                  remote.dot-netty.tcp { hostname = 127.0.0.1, port = {{builder.Configuration["cluster-port"]}} }
                  cluster.seed-nodes = ["akka.tcp://shop@127.0.0.1:{{builder.Configuration["seed-port"]}}"]
                }
                hypertoken { strategy = hybrid, supernode.permanent = on, network-secret = "{{builder.Configuration["secret"]}}" }
                """, HoconAddMode.Prepend)
            .WithHyperion<IShopEvent>()
            .WithTopicHandler<PriceList, Price>(Price.Topic, new())
            .WithTopicHandler<Billing, Order>(Order.Topic, Billing.Options)
            .WithActors((system, registry) => registry.Register<OrderBook>(system.ActorOf(Props.Create(() => new OrderBook(name)), "orders"))));
        builder.Services.AddHyperToken(options => options.Address = url.Replace("http", "ws", StringComparison.Ordinal));

        var app = builder.Build();
        app.UseHyperTokenRelay();
        app.MapHealthChecks("/ready");
        app.MapGet("/", () => Results.File(Path.Combine(AppContext.BaseDirectory, "page.html"), "text/html"));
        app.MapGet("/orders", (IRequiredActor<OrderBook> book) => book.ActorRef.Ask<Order[]>(new OrderBook.Recall()));
        app.MapPost("/orders/{article}", async (string article, string? customer, ActorSystem system) =>
        {
            var node = ClusterPeer.Of(system);
            var order = new Order(Guid.NewGuid(), article, customer ?? "a guest", name);
            await order.AnnounceAsync(node.Peer, node.Topics);
            return order;
        });
        app.MapPut("/prices/{article}", (string article, decimal amount, ITopics topics) =>
            topics.PublishAsync(Price.Topic, new Price(article, amount)));

        // A real shop lets only its operators call these routes and the one for prices.
        var billing = SubscriptionId.Group(Order.Topic, Billing.Group);
        app.MapGet("/billing/failed", async (ITopics topics) => (await topics.Subscriptions.FailedAsync(billing))
            .Select(failed => new { failed.IsParked, failed.Attempts, failed.Cause, failed.Message }));
        app.MapPost("/billing/retry", async (ITopics topics) => new { Retried = await topics.Subscriptions.RetryParkedAsync(billing) });
        return app;
    }
}
