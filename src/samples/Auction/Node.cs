using Akka.Actor;
using Akka.Hosting;
using HyperToken.Caching;
using HyperToken.Clustering;
using HyperToken.SignalR;
using Microsoft.AspNetCore.SignalR;

namespace Auction;

/// <summary>A web server, and one node of the auction's cluster.</summary>
internal static class Node
{
    public static WebApplication Create(int index, int webPort, int seedPort, Database database)
    {
        var builder = WebApplication.CreateBuilder(
            new WebApplicationOptions { Args = [$"--urls=http://127.0.0.1:{webPort}"], ContentRootPath = AppContext.BaseDirectory });
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        builder.Services.AddSingleton(database).AddSingleton<Catalog>().AddSingleton<IUserIdProvider, BidderFromQuery>();
        builder.Services.AddAkka("auction", akka => akka.AddHocon($$"""
            akka.loglevel = ERROR
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = {{(index == 0 ? seedPort : 0)}} }
            akka.cluster.seed-nodes = ["akka.tcp://auction@127.0.0.1:{{seedPort}}"]
            """, HoconAddMode.Prepend)).AddHyperToken();

        builder.Services.AddSignalR().AddHyperToken();
        builder.Services.AddFusionCache().WithHyperTokenBackplane().AsClusterHybridCache();

        var app = builder.Build();
        app.UseFileServer();
        app.MapHub<AuctionHub>("/auction");
        app.MapGet("/lots", (Catalog catalog) => catalog.ReadAsync());
        return app;
    }

    public static Task FirstJoinAttemptAsync(this WebApplication node) =>
        ClusterPeer.Of(node.Services.GetRequiredService<ActorSystem>()).Tried;

    /// <summary>Takes the user from the query string. A real auction uses the authenticated user, as SignalR does by default.</summary>
    private sealed class BidderFromQuery : IUserIdProvider
    {
        public string? GetUserId(HubConnectionContext connection) => connection.GetHttpContext()?.Request.Query["bidder"];
    }
}
