using System.Text.Json;

namespace HyperToken.Clustering.Tests.Hosts;

[Trait("Category", "Slow")]
public sealed class ChecklistTests
{
    [Fact]
    public async Task Status_should_have_the_advice_of_other_nodes_while_it_applies()
    {
        const string Durable = """hypertoken.topics.durable = ["orders.>"]""";
        await using TestHost first = new(), second = new(), third = new();
        first.AddAkka($"{Durable}\nakka.remote.use-passive-connections = off").AddHyperToken();
        second.AddAkka(Durable).AddHyperToken();
        third.AddAkka(Durable).AddHyperToken();
        await first.JoinAsync();
        await second.JoinAsync(first);
        var topics = ClusterPeer.Of(second.System).Topics;
        await topics.HandleAsync<string>("orders.*", new() { Group = "billing" }, (_, _) => Task.CompletedTask);
        await topics.HandleAsync<string>("mails", new() { Group = "senders" }, (_, _) => Task.CompletedTask);
        await topics.HandleAsync<string>("prices", new(), (_, _) => Task.CompletedTask);

        await AdvisesAsync(second, "only two nodes", "use-passive-connections", "'mails'");
        await AdvisesAsync(first, "only two nodes");
        await third.JoinAsync(first);
        await AdvisesAsync(first);

        Task AdvisesAsync(TestHost host, params string[] expected)
        {
            string[]? advice = null;
            return Poll.UntilAsync(
                async () =>
                {
                    var network = await ClusterPeer.Of(first.System).Status.AskAsync();
                    advice = network.Nodes.Where(node => node.Id == $"{ClusterPeer.Of(host.System).Peer.Id}")
                        .Select(node => JsonSerializer.SerializeToElement(node).GetProperty("Advice").Deserialize<string[]>())
                        .SingleOrDefault();
                    return advice?.Length == expected.Length && advice.Zip(expected).All(pair => pair.First.Contains(pair.Second));
                },
                () => string.Join('\n', advice ?? []));
        }
    }
}
