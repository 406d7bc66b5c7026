using System.Diagnostics;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using HyperToken.Clustering;
using HyperToken.MultiNode.Kit;
using HyperToken.MultiNode.Service;
using HyperToken.Topics;

namespace HyperToken.MultiNode.Orders;

/// <summary>README's service: every node takes orders, and a group bills them. It may publish invoices for a second group.</summary>
internal sealed class OrdersProgram(HyperTokenTopics topics, Reports reports, Number published, int invoiceLength, int fatalOrder)
{
    public const string IsChosen = "service.takes-orders";

    /// <summary>The setting with the length of an invoice. Without it, there are none.</summary>
    public const string InvoiceLength = "service.invoice-length";

    /// <summary>The setting with the number of an order that kills the process which bills it. Orders then get one attempt.</summary>
    public const string FatalOrder = "service.fatal-order";

    public static async Task<int> RunAsync(string node, int life, Config settings)
    {
        var reports = new Reports(Console.Out);
        Console.SetOut(Console.Error);
        var system = ActorSystem.Create(ServiceProgram.SystemName, settings);
        var peer = await ClusterPeer.StartAsync(system);
        LifecycleReporter.Start(system, peer.Peer, reports);
        var program = new OrdersProgram(
            peer.Topics, reports, new Number(node, life, Value: 0), settings.GetInt(InvoiceLength), settings.GetInt(FatalOrder));
        new Thread(program.Obey) { IsBackground = true }.Start();
        await program.SubscribeAsync();
        Cluster.Get(system).RegisterOnMemberUp(() => reports.Write("ready"));
        await system.WhenTerminated;
        return 0;
    }

    private async Task SubscribeAsync()
    {
        var billing = fatalOrder > 0 ? OptionsOf("billing") with { MaxAttempts = 1, Concurrency = 4 } : OptionsOf("billing");
        await topics.HandleAsync("orders", billing, async (order, _) =>
        {
            if (fatalOrder > 0 && Number.Parse(order.Message).Value == fatalOrder)
            {
                reports.Write("fatal", order.Id);
                Process.GetCurrentProcess().Kill();
            }

            if (invoiceLength > 0)
                await topics.PublishAsync("invoices", order.Message.PadRight(invoiceLength));

            reports.Write(order.MayBeRepeated ? "billed-marked" : "billed", order.Message);
        });
        if (invoiceLength == 0)
            return;

        await topics.HandleAsync("invoices", OptionsOf("archive"), (invoice, _) =>
        {
            reports.Write("archived", invoice.Message.TrimEnd());
            return Task.CompletedTask;
        });
    }

    private SubscriptionOptions<string> OptionsOf(string group) =>
        new() { Group = group, OnGap = gap => reports.Write("gap", gap) };

    private void Obey()
    {
        while (Console.ReadLine() is { } line && MultiNodeRun.Split(line) is ("publish", var count))
        {
            for (var left = int.Parse(count); left > 0; left--)
                _ = PublishAsync((published = published with { Value = published.Value + 1 }).ToString());
        }

        // The spec's process is gone.
        Environment.Exit(1);
    }

    private async Task PublishAsync(string order)
    {
        try
        {
            await topics.PublishAsync("orders", order);
            reports.Write("accepted", order);
        }
        catch (Exception failure)
        {
            var isExpelled = failure is PeerUnavailableException && failure.Message.StartsWith("The cluster has", StringComparison.Ordinal);
            reports.Write(isExpelled ? "expelled" : "refused", $"{order}: {failure.Message}");
        }
    }
}
