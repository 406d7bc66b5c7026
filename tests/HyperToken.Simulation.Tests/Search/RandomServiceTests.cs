using System.Globalization;
using HyperToken.Simulation.Search;
using HyperToken.Simulation.Services;

namespace HyperToken.Simulation.Tests.Search;

public sealed class RandomServiceTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public void Services_keep_every_invariant_through_marks_gaps_and_large_messages()
    {
        SimulatedService[] services = [.. Enumerable.Range(101, 25).Select(Run)];
        SimulatedSubscriber[] subscribers = [.. services.SelectMany(SubscribersOf)];

        Assert.Empty(services.SelectMany(service => service.History.Violations));
        Assert.Contains(subscribers, subscriber => subscriber.Gaps.Count > 0);
        Assert.Contains(subscribers, subscriber => subscriber.Deliveries.Any(each => each.IsMarked));
        Assert.Contains(subscribers, subscriber => subscriber.Deliveries.Any(each => each.Message.Bytes > 256 << 10));
    }

    /// <summary>The default takes about a minute on one core.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void No_random_service_breaks_a_promise()
    {
        var findings = Seeds(500)
            .SelectMany(seed => Run(seed).History.Violations, (seed, violation) => $"--search 1 --seed {seed}: {violation}");

        Assert.Equal("", string.Join('\n', findings));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void No_random_service_breaks_a_promise_of_durable_topics()
    {
        var findings = Seeds(150).SelectMany(ViolationsOf, (seed, violation) => $"--search 1 --seed {seed}: {violation}");

        Assert.Equal("", string.Join('\n', findings));

        static Dictionary<string, string> ViolationsOf(int seed)
        {
            var run = new RandomDurableService((ulong)seed);
            run.Run();
            return run.Service.History.Violations;
        }
    }

    [Fact]
    public void A_plain_subscriber_gets_nothing_twice_when_its_session_begins_anew() => Assert.Empty(Run(1811).History.Violations);

    [Fact]
    public void A_seed_gives_one_run()
    {
        Assert.Equal(DeliveriesOf(1), DeliveriesOf(1));
        Assert.NotEqual(DeliveriesOf(1), DeliveriesOf(2));

        static string DeliveriesOf(int seed) => string.Join(' ', SubscribersOf(Run(seed)).SelectMany(subscriber => subscriber.Deliveries));
    }

    private static IEnumerable<int> Seeds(int byDefault) => Enumerable.Range(
        1, int.Parse(Environment.GetEnvironmentVariable("HYPERTOKEN_SERVICE_SEEDS") ?? $"{byDefault}", CultureInfo.InvariantCulture));

    private static IEnumerable<SimulatedSubscriber> SubscribersOf(SimulatedService service) =>
        service.Nodes.SelectMany(node => node.Subscribers);

    private static SimulatedService Run(int seed)
    {
        var run = new RandomService((ulong)seed);
        run.Run();
        return run.Service;
    }
}
