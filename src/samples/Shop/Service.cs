using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using HyperToken;
using HyperToken.Clustering;
using HyperToken.Relay;
using HyperToken.Relay.Admin;
using HyperToken.Serializers;
using HyperToken.Topics;
#if PETABRIDGE_CMD
using HyperToken.Commands;
using Petabridge.Cmd.Cluster;
#endif

namespace Shop;

/// <summary>A web service, and one node of the shop's cluster.</summary>
internal static class Service
{
    public static WebApplication Create(string[] args)
    {
        var builder = WebApplication.CreateBuilder(args);
        var settings = builder.Configuration;
        settings.AddShopDefaults();
        var name = settings["name"] ??= Environment.MachineName;
        builder.Services.AddHealthChecks();
        builder.Services.AddSingleton<PriceList>().AddScoped<Ledger>();
        builder.Services.AddAkka("shop", akka => akka
            .AddHocon($$"""
                akka.loglevel = {{settings["akka-log"] ?? "WARNING"}}
                hypertoken { strategy = hybrid, supernode.permanent = on }
                hypertoken.relay.public-lobby = on    # the demo's page shows the orders to anybody
                hypertoken.topics.durable = [
                  { topic = {{Order.Topic}}, keep-bytes = 256 MiB },
                  { topic = {{Reminders.Topic}}, keep-bytes = 16 MiB }
                ]
                {{settings.ClusterHocon()}}
                {{settings.SecretHocon()}}
                """, HoconAddMode.Prepend)
            .WithHyperion<IShopEvent>()
            .WithTopicHandler<PriceList, Price>(Price.Topic, new() { Start = SubscriptionStart.Beginning })
            .WithTopicHandler<Billing, Order>(Order.Topic, Billing.Options)
            .WithTopicHandler<Journal, Order>(Order.Topic, Journal.Options)
            .WithTopicHandler<Reminders, Order>(Reminders.Topic, new() { Group = "reminders" })
#if PETABRIDGE_CMD
            .WithHyperTokenCommands(pbm => pbm.RegisterClusterCommands(ClusterCommands.Instance))
#endif
            .WithActors((system, registry) =>
            {
                registry.Register<OrderBook>(system.ActorOf(Props.Create(() => new OrderBook(name)), "orders"));
                Cluster.Get(system).RegisterOnMemberUp(() => Console.WriteLine($"{name} has joined the cluster"));
            }));
        builder.Services.AddHyperToken();
        if (settings["admin"] is { } admin)
            builder.Services.AddHyperTokenAdmin(AdminSettings.Parse(admin, settings.Words("admin-token")[0]));
        if (settings["database"] is { } connection)
        {
            using var database = new ShopDb(connection);
            database.Database.EnsureCreated();      // a real shop runs migrations before it deploys
            builder.Services.AddScoped(_ => new ShopDb(connection)).AddHostedService<Outbox>();
        }

        var remindAfter = settings.GetValue("remind-after", TimeSpan.FromSeconds(30));
        var app = builder.Build();
        app.Lifetime.ApplicationStopping.Register(() => Console.WriteLine($"{name} is stopping"));
        app.Lifetime.ApplicationStopped.Register(() => Console.WriteLine($"{name} has stopped"));
        app.UseHyperTokenRelay();
        app.MapHealthChecks("/ready");
        app.MapHealthChecks("/health", new() { Predicate = check => !check.Tags.Contains("ready") });
        app.MapGet("/", () => Results.File(Path.Combine(AppContext.BaseDirectory, "page.html"), "text/html"));
        app.MapGet("/orders", (IRequiredActor<OrderBook> book) => book.ActorRef.Ask<Order[]>(new OrderBook.GetRecentOrders()));
        app.MapPost("/orders/{article}", async (string article, string? customer, ActorSystem system, HttpContext request) =>
        {
            var node = ClusterPeer.Of(system);
            var order = new Order(Guid.NewGuid(), article, customer ?? "a guest", name);
            if (request.RequestServices.GetService<ShopDb>() is { } database)
                await database.PlaceAsync(order, remindAfter);
            else
                await node.Topics.PublishAsync(Order.Topic, order);     // completes when two nodes have the order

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
