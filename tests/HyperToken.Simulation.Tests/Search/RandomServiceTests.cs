using System.Globalization;
using HyperToken.Simulation.Search;
using HyperToken.Simulation.Services;

namespace HyperToken.Simulation.Tests.Search;

public sealed class RandomServiceTests
{
    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void Services_keep_every_invariant_through_marks_gaps_and_large_messages()
    {
        SimulatedService[] services = [.. Enumerable.Range(101, 25).Select(Run)];
        SimulatedSubscriber[] subscribers = [.. services.SelectMany(SubscribersOf)];

        Assert.Empty(services.SelectMany(service => service.History.Violations));
        Assert.Contains(subscribers, subscriber => subscriber.Gaps.Count > 0);
        Assert.Contains(subscribers, subscriber => subscriber.Deliveries.Any(each => each.IsMarked));
        Assert.Contains(subscribers, subscriber => subscriber.Deliveries.Any(each => each.Message.Bytes > 256 << 10));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void No_random_service_breaks_a_promise()
    {
        var findings = Seeds()
            .SelectMany(seed => Run(seed).History.Violations, (seed, violation) => $"--search 1 --seed {seed}: {violation}");

        AssertNone([.. findings]);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void No_random_service_breaks_a_promise_of_durable_topics()
    {
        var findings = Seeds().SelectMany(ViolationsOf, (seed, violation) => $"--search 1 --seed {seed}: {violation}");

        AssertNone([.. findings]);

        static Dictionary<string, string> ViolationsOf(int seed)
        {
            var run = new RandomDurableService((ulong)seed);
            run.Run();
            return run.Service.History.Violations;
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void No_random_deployment_loses_a_durable_message() => AssertNoSeedViolates(seed =>
    {
        var run = new RandomDeployedService(seed);
        run.Run();
        return run.Service;
    });

    [Fact]
    [Trait("Category", "Slow")]
    public void No_bad_or_old_disk_stops_billing_or_bills_again() => AssertNoSeedViolates(seed =>
    {
        var run = new RandomDiskService(seed);
        run.Run();
        return run.Service;
    });

    [Fact]
    [Trait("Category", "Slow")]
    public void No_stall_in_a_small_cluster_makes_a_node_say_what_is_not_so() => AssertNoSeedViolates(seed =>
    {
        var run = new RandomStalledService(seed);
        run.Run();
        return run.Service;
    });

    [Fact]
    [Trait("Category", "Slow")]
    public void No_stop_and_no_lone_node_loses_a_message_with_the_defaults() => AssertNoSeedViolates(seed =>
    {
        var run = new RandomDwindlingService(seed);
        run.Run();
        return run.Service;
    });

    [Fact]
    [Trait("Category", "Slow")]
    public void A_plain_subscriber_gets_nothing_twice_when_its_session_begins_anew() => Assert.Empty(Run(1811).History.Violations);

    [Fact]
    [Trait("Category", "Slow")]
    public void A_replica_may_stop_with_a_confirmed_message_that_has_expired()
    {
        var run = new RandomDurableService(927128);
        run.Run();

        Assert.Empty(run.Service.History.Violations);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_lone_node_that_stops_accepts_no_more_than_its_successors_can_take()
    {
        var run = new RandomDurableService(433);
        run.Run();

        Assert.Empty(run.Service.History.Violations);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_hung_broadcast_without_a_topic_holds_up_only_its_key() => Assert.Empty(Run(565).History.Violations);

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void A_group_that_begins_before_its_peer_has_a_link_warns_and_then_adopts_the_cursor()
    {
        var run = new RandomService(1614);
        var trace = new List<string>();
        run.Service.Trace = trace.Add;
        run.Run();

        var origins = trace.Where(line => line.Contains("node-2/2: group 'checked' of topic 'orders' begins", StringComparison.Ordinal));
        Assert.Equal(["NewOrLost", "LateCursor"], origins.Select(line => line.Split(' ')[^1]).Take(2));
        Assert.Empty(run.Service.History.Violations);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void A_seed_gives_one_run()
    {
        Assert.Equal(DeliveriesOf(1), DeliveriesOf(1));
        Assert.NotEqual(DeliveriesOf(1), DeliveriesOf(2));

        static string DeliveriesOf(int seed) => string.Join(' ', SubscribersOf(Run(seed)).SelectMany(subscriber => subscriber.Deliveries));
    }

    /// <summary>Prints all findings in full, which xUnit's comparisons do not.</summary>
    private static void AssertNoSeedViolates(Func<ulong, SimulatedService> run) => AssertNone(
        [.. Seeds().SelectMany(seed => run((ulong)seed).History.Violations, (seed, found) => $"--search 1 --seed {seed}: {found}")]);

    private static void AssertNone(string[] findings) => Assert.True(findings is [], string.Join('\n', findings));

    /// <summary><see cref="FaultSearchTests"/> runs the services of the first twenty seeds.</summary>
    private static IEnumerable<int> Seeds() => Enumerable.Range(
        21, int.Parse(Environment.GetEnvironmentVariable("HYPERTOKEN_SERVICE_SEEDS") ?? "10", CultureInfo.InvariantCulture));

    private static IEnumerable<SimulatedSubscriber> SubscribersOf(SimulatedService service) =>
        service.Nodes.SelectMany(node => node.Subscribers);

    private static SimulatedService Run(int seed)
    {
        var run = new RandomService((ulong)seed);
        run.Run();
        return run.Service;
    }
}
