namespace HyperToken.Clustering.Tests.Mediators;

/// <summary>Plays random scripts against Akka.NET's mediator and ours. After each step, an application must have seen the same.</summary>
public sealed class DifferentialTests
{
    private const int Steps = 30;
    private const string Logic = "akka.cluster.pub-sub.routing-logic";

    [Theory]
    [InlineData(1, 3)]
    [InlineData(6, 0)]
    public Task Both_mediators_should_do_the_same(int firstSeed, int nodes) => CompareAsync(firstSeed, seeds: 5, nodes, settings: "");

    [Theory]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    [InlineData(11, 3, "")]
    [InlineData(36, 3, "")]
    [InlineData(61, 3, $"{Logic} = broadcast")]
    [InlineData(86, 3, $"{Logic} = round-robin, hypertoken.link.cluster-port = 0")]
    [InlineData(111, 2, "akka.cluster.pub-sub.send-to-dead-letters-when-no-subscribers = off")]
    [InlineData(136, 1, "")]
    [InlineData(161, 0, "")]
    [InlineData(186, 0, $"{Logic} = broadcast")]
    public Task Both_mediators_should_do_the_same_with_any_settings(int firstSeed, int nodes, string settings) =>
        CompareAsync(firstSeed, seeds: 25, nodes, settings);

    /// <summary>The scripts run at the same time. With 0 nodes, they run on one that has joined no cluster.</summary>
    private static async Task CompareAsync(int firstSeed, int seeds, int nodes, string settings)
    {
        await using var cluster = await TwinCluster.StartAsync(nodes, settings);
        await Task.WhenAll(Enumerable.Range(firstSeed, seeds).Select(seed => CompareAsync(cluster, seed)));
    }

    private static async Task CompareAsync(TwinCluster cluster, int seed)
    {
        using ScriptRun theirs = new(cluster, seed, isOurs: false), ours = new(cluster, seed, isOurs: true);
        await Task.WhenAll(theirs.StartAsync(), ours.StartAsync());
        List<Step> played = [];
        foreach (var step in new Script(seed, cluster.Nodes.Count).Steps(Steps))
        {
            played.Add(step);
            await Task.WhenAll(theirs.PlayAsync(step), ours.PlayAsync(step));
            if (step.IsHasty)
                continue;

            var agreed = Poll.UntilAsync(() => theirs.Describe().SequenceEqual(ours.Describe()), "both agree");
            if (await Record.ExceptionAsync(() => agreed) is not null)
            {
                Assert.Fail($"""
                    The mediators differ with seed {seed}.
                    Only Akka.NET's: {string.Join("; ", Surplus(theirs, ours))}
                    Only ours: {string.Join("; ", Surplus(ours, theirs))}
                    {string.Join('\n', played.Select((each, number) => $"#{number} {each}"))}
                    """);
            }
        }
    }

    private static List<string> Surplus(ScriptRun run, ScriptRun other)
    {
        var lines = run.Describe().ToList();
        Array.ForEach(other.Describe(), line => lines.Remove(line));
        return lines;
    }
}
