using HyperToken.MultiNode.Orders;

namespace HyperToken.MultiNode.Specs;

/// <summary>A handler publishes an invoice of 20 KB for each order, and two of three nodes are killed. No invoice is missing.</summary>
internal sealed class DurableInvoicesSpec(string logs, TextWriter output) : OrdersSpec(logs, output)
{
    protected override string Settings => $$"""
        {{OrdersProgram.InvoiceLength}} = 20000

        # In memory, only a third copy outlives two nodes. The survivor publishes the orders, and so has a copy of each.
        hypertoken.topics.durable = [{topic = orders, {{InMemory}} }, {topic = invoices, {{InMemory}}, copies = {{(HasFiles ? 2 : 3)}} }]

        # The survivor is a minority, and must not shut down before the others are back.
        akka.cluster.split-brain-resolver.stable-after = 5 m
        """;

    protected override async Task OperateAsync()
    {
        await StartAsync(Nodes, seed: Nodes[0]);
        Nodes[0].Publish(2000);
        await UntilMoreAsync("billed", 700);
        await Task.WhenAll(Nodes[1].KillAsync(), Nodes[2].KillAsync());
        await StartAsync([Nodes[1], Nodes[2]], seed: Nodes[0]);
        await UntilEachIsAsync("archived");
    }
}
