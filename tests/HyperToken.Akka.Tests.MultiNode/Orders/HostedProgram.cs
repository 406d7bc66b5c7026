using System.Net;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Hosting;
using HyperToken.Clustering;
using HyperToken.MultiNode.Kit;
using HyperToken.MultiNode.Service;
using HyperToken.Relay.Admin;
using HyperToken.Topics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HyperToken.MultiNode.Orders;

/// <summary>
/// README's service in a web host, which answers <c>/ready</c> and stops at SIGTERM within its default time-out. It bills only when it is
/// told to, so that a backlog can grow. It uses only what the latest release has.
/// </summary>
internal sealed class HostedProgram(ITopics topics, Reports reports, Number published)
{
    /// <summary>The setting with the address of the web server. It makes a node run this program.</summary>
    public const string Url = "service.url";

    /// <summary>The setting with the port of the admin endpoint.</summary>
    public const string AdminPort = "service.admin-port";

    public const string Topic = "orders";

    /// <summary>The path of a stream of server-sent events, which ends only with its connection.</summary>
    public const string Events = "/events";

    private const int ConcurrentOrders = 64;

    private IAsyncDisposable? _billing;

    public static async Task<int> RunAsync(string node, int life, Config settings)
    {
        var reports = new Reports(Console.Out);
        Console.SetOut(Console.Error);

        // The other builders read the attributes of this assembly, and a folder of released libraries has no xUnit.
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls(settings.GetString(Url));
        builder.Services.AddRoutingCore().AddHealthChecks();
        builder.Services.AddAkka(ServiceProgram.SystemName, akka => akka.AddHocon(settings, HoconAddMode.Prepend));
        builder.Services.AddHyperToken();
        builder.Services.AddHyperTokenAdmin(new AdminSettings { Listen = new IPEndPoint(IPAddress.Loopback, settings.GetInt(AdminPort)) });
        await using var app = builder.Build();
        app.MapHealthChecks("/ready");
        app.MapGet(Events, StreamEventsAsync);
        await app.StartAsync();

        var program = new HostedProgram(app.Services.GetRequiredService<ITopics>(), reports, new Number(node, life, Value: 0));
        new Thread(program.Obey) { IsBackground = true }.Start();
        var system = app.Services.GetRequiredService<ActorSystem>();
        var downings = system.ActorOf(Props.Create<Reporter>("cluster", reports, TimeSpan.Zero));
        Cluster.Get(system).Subscribe(downings, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.MemberDowned));
        Cluster.Get(system).RegisterOnMemberUp(() => reports.Write("ready"));
        await app.WaitForShutdownAsync();
        return Environment.ExitCode;
    }

    private static async Task StreamEventsAsync(HttpContext context)
    {
        context.Response.ContentType = "text/event-stream";
        await context.Response.Body.FlushAsync();
        await Task.Delay(Timeout.Infinite, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Obey()
    {
        while (Console.ReadLine() is { } line)
            ObeyAsync(line).Wait();

        // The test's process is gone.
        Environment.Exit(1);
    }

    private async Task ObeyAsync(string line)
    {
        switch (MultiNodeRun.Split(line))
        {
            case ("publish", var text):
                var words = Array.ConvertAll(text.Split(' '), int.Parse);
                await PublishAsync(count: words[0], length: words[1]);
                break;
            case ("bill", _):
                _billing = await topics.HandleAsync<string>(Topic, new() { Group = "billing" }, BillAsync);
                reports.Write("bills");
                break;
            case ("rest", _):
                await _billing!.DisposeAsync();
                reports.Write("rests");
                break;
        }
    }

    private Task PublishAsync(int count, int length)
    {
        Number[] orders = [.. Enumerable.Range(published.Value + 1, count).Select(value => published with { Value = value })];
        published = orders[^1];
        return Parallel.ForEachAsync(orders, new ParallelOptions { MaxDegreeOfParallelism = ConcurrentOrders }, async (order, _) =>
        {
            try
            {
                await topics.PublishAsync(Topic, order.ToString().PadRight(length));
                reports.Write("accepted", order);
            }
            catch (Exception failure)
            {
                reports.Write("refused", failure.Message);
            }
        });
    }

    private Task BillAsync(Confirmable<string> order, CancellationToken stop)
    {
        reports.Write("billed", order.Message.TrimEnd());
        return Task.CompletedTask;
    }
}
