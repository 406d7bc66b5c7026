using Google.Protobuf;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Topics;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Peer;
using static HyperToken.Messaging.Topics.RegistrationKind;

namespace HyperToken.Messaging.Tests.Topics;

public sealed class TopicRouterTests
{
    private static readonly Registration Worker = new(Actor, "worker");

    public static TheoryData<ulong> Seeds => [1, 2, 3, 4, 5, 6, 7, 8];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Subscribers_should_get_each_message_once_and_in_order_from_their_subscription_on_whatever_gets_lost(ulong seed)
    {
        var (network, random) = (new RouterNetwork(seed) { Loss = 0.1 }, new Random((int)seed));
        var nodes = network.Start(5);
        var since = new Dictionary<RouterNode, int>();
        for (var number = 0; number < 300; number++)
        {
            var node = nodes[random.Next(1, nodes.Length)];
            node.IsCutOff = random.Next(8) == 0;
            if (random.Next(30) == 0 && since.TryAdd(node, number))
                node.Register(random.Next(2) == 0 ? Topic : Pattern, "prices.tea");

            nodes[0].Publish("prices.tea", $"{number}".PadRight(random.Next(20) == 0 ? 100_000 : 10));
            network.Run(0.1);
        }

        Array.ForEach(nodes, node => node.IsCutOff = false);
        network.RunUntil(() => since.Keys.All(node => node.Received.LastOrDefault()?.Trim() == "299"));

        Assert.NotEmpty(since);
        Assert.All(
            nodes.Skip(1),
            node => Assert.Equal(
                since.TryGetValue(node, out var first) ? Enumerable.Range(first, 300 - first) : [], node.Received.Select(int.Parse)));
        Assert.Empty(nodes[0].Broadcasts);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_that_never_answers_should_cause_a_warning_only_while_it_may_be_a_member(bool isRemoved)
    {
        var network = new RouterNetwork();
        var (killed, survivor) = (network.Add(member: "killed"), network.Add(member: "survivor"));
        network.RunUntil(() => survivor.Router.IsReady);
        killed.IsCutOff = true;
        var late = network.Add(member: "late");
        network.RunUntil(() => late.Router.HasSessionWith(killed.Id));

        late.Do(router => router.OnClusterMembers(isRemoved ? ["survivor"] : ["survivor", "killed"]));
        network.RunUntil(() => !late.Router.HasSessionWith(killed.Id));

        Assert.Equal(!isRemoved, late.Warnings.Exists(warning => warning.Contains("has never answered", StringComparison.Ordinal)));
        Assert.DoesNotContain(late.Warnings, warning => warning.Contains("leaf", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(0, 100, 100)]
    [InlineData(100, 10, 20)]
    public void Messages_should_share_segments_only_while_packets_stand_in_a_queue(int queueMs, int least, int most)
    {
        var network = new RouterNetwork { MaxLatencyMs = 2 };
        var nodes = network.Start(2);
        Array.ForEach(nodes, node => node.Register(Topic, "tea"));
        network.Run(1);
        network.Queueing = TimeSpan.FromMilliseconds(queueMs);
        Talk(10);
        var before = nodes[0].Segments;
        Talk(100);
        network.RunUntil(() => nodes[1].Received.Count == 110);

        Assert.InRange(nodes[0].Segments - before, least, most);

        void Talk(int messages)
        {
            for (var i = 0; i < messages; i++, network.Run(0.05))
                Array.ForEach(nodes, node => node.Publish("tea", "hot"));
        }
    }

    [Fact]
    public void A_node_that_stops_should_send_the_messages_that_it_held_back_for_batching()
    {
        var network = new RouterNetwork { MaxLatencyMs = 2 };
        var nodes = network.Start(2);
        Array.ForEach(nodes, node => node.Register(Topic, "tea"));
        network.Run(1);
        network.Queueing = TimeSpan.FromMilliseconds(100);
        for (var i = 0; i < 10; i++, network.Run(0.05))
            nodes[1].Publish("tea", "late");

        nodes[0].Publish("tea", "first");
        var before = nodes[0].Segments;
        nodes[0].Publish("tea", "last");
        Assert.Equal(before, nodes[0].Segments);

        nodes[0].Do(_ => nodes[0].Context.IsStopping = true);

        Assert.Equal(before + 1, nodes[0].Segments);
    }

    [Fact]
    public void A_sync_should_end_when_all_nodes_know_the_subscription_and_not_wait_for_a_silent_one()
    {
        var network = new RouterNetwork();
        var (nodes, sync) = (network.Start(4), 0UL);
        nodes[3].IsCutOff = true;
        nodes[0].Register(Topic, "tea");
        nodes[0].Do(router => sync = router.BeginSync());
        Assert.False(nodes[0].Router.IsSynced(sync));

        network.RunUntil(() => nodes[0].Router.IsSynced(sync));
        Assert.Equal([1, 1, 1, 0], nodes.Select(node => node.Router.Registry.SubscribersOf("tea").Count()));
    }

    [Theory]
    [InlineData((int)Named, "orders", new[] { "before", "order", "away", "newcomer" })]
    [InlineData((int)RegistrationKind.File, "", new[] { "before", "order", "other", "away", "newcomer" })]
    public void A_topic_should_be_broadcast_with_its_kept_messages_when_a_log_listens_and_while_that_is_away(
        int kind, string name, string[] expected)
    {
        var network = new RouterNetwork();
        var nodes = network.Start(2);
        nodes[0].Publish("orders", "before");
        network.Run(1);
        nodes[1].Register((RegistrationKind)kind, name);
        nodes[0].Publish("orders", "order");
        nodes[0].Publish("other", "other");
        network.Run(1);

        nodes[1].Do(router => router.Leave());
        network.Nodes.Remove(nodes[1]);
        network.Run(1);
        nodes[0].Publish("orders", "away");
        var newcomer = network.Add();
        network.RunUntil(() => newcomer.Router.IsReady);
        newcomer.Publish("orders", "newcomer");

        Assert.Equal(expected, nodes[0].Broadcasts.Concat(newcomer.Broadcasts));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_message_for_one_actor_should_go_to_another_if_the_first_has_gone_meanwhile(bool leavesWithItsNode)
    {
        var network = new RouterNetwork();
        var nodes = network.Start(3);
        nodes[1].Register(Actor, "worker");
        nodes[2].Register(Actor, "worker");
        network.Run(1);

        nodes[1].Do(router => (leavesWithItsNode ? router.Leave : (Action)(() => router.Register(Worker, 0)))());
        for (var number = 0; number < 4; number++)
            nodes[0].Do(router => router.Send(
                new RoutedObject(TopicRoute.OneActor, Worker.Name, RouterNode.PayloadOf("worker", $"{number}"), default, false),
                static (_, _) => false));

        network.Run(5);
        Assert.Equal(["0", "1", "2", "3"], nodes[2].Received.Order());
        Assert.Empty(nodes[1].Received);
    }

    [Fact]
    public void A_message_that_has_waited_for_the_join_should_not_go_to_a_local_actor_that_has_registered_meanwhile()
    {
        var network = new RouterNetwork();
        var nodes = network.Start(2);
        nodes[0].Register(Actor, "worker");
        nodes[1].Register(Actor, "worker");
        network.Run(1);
        var message = new RoutedObject(TopicRoute.OwnActorOrOne, Worker.Name, RouterNode.PayloadOf("worker", "early"), default, false);

        nodes[0].Do(router => router.Send(message with { Scope = new RouteScope(IsThisNode: false) }, static (_, _) => true));

        network.Run(1);
        Assert.Equal(["early"], nodes[1].Received);
    }

    [Fact]
    public void A_silent_node_should_hold_up_publishers_only_for_seconds_and_cost_bounded_memory()
    {
        var defaults = new PeerSettings();
        var network = new RouterNetwork
        {
            Settings = defaults with
            {
                Broadcast = defaults.Broadcast with { Repair = defaults.Broadcast.Repair with { MaxBytes = 1 << 20 } },
            }
        };
        var nodes = network.Start(2);
        nodes[1].Register(Topic, "tea");
        network.Run(1);
        nodes[1].IsCutOff = true;
        for (var i = 0; i < 40; i++)
            nodes[0].Publish("tea", new string('x', 100_000));

        Assert.False(nodes[0].Router.HasCapacity);
        network.Run(6);
        Assert.True(nodes[0].Router.HasCapacity);

        nodes[1].IsCutOff = false;
        network.RunUntil(() => nodes[0].Router.Nodes.Single().Session!.IsAllAcknowledged);
        Assert.InRange(nodes[1].Received.Count, 10, 25);
        Assert.Equal(40, nodes[1].Received.Count + nodes[0].Context.Counters.Dropped);
    }

    [Fact]
    public void After_a_long_partition_a_node_should_get_the_last_two_minutes_and_nothing_twice()
    {
        var network = new RouterNetwork();
        var nodes = network.Start(2);
        nodes[1].Register(Topic, "tea");
        for (var second = 0; second < 200; second++)
        {
            nodes[1].IsCutOff = second >= 10;
            nodes[0].Publish("tea", $"{second}");
            network.Run(1);
        }

        Assert.Empty(nodes[0].Router.Nodes);
        nodes[1].IsCutOff = false;
        nodes[1].Do(router => router.OnNeighbour(nodes[0].Id, isNewLink: true));
        network.Run(5);
        Assert.Equal([.. Enumerable.Range(0, 10), .. Enumerable.Range(81, 119)], nodes[1].Received.Select(int.Parse));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_restarted_node_should_replace_its_earlier_process(bool keepsId)
    {
        var network = new RouterNetwork();
        var (first, crashed) = (network.Add(), network.Add(member: "node"));
        crashed.Register(Topic, "old");
        network.Run(1);
        network.Nodes.Remove(crashed);
        network.Add(keepsId ? crashed.Id : null, member: "node").Register(Topic, "new");
        network.Run(1);

        Assert.Equal("new", Assert.Single(first.Router.Registry.All).Registration.Name);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_that_stops_should_report_the_messages_that_a_silent_node_has_not_acknowledged(bool isSilent)
    {
        var network = new RouterNetwork();
        var nodes = network.Start(2);
        var stopping = nodes[0];
        nodes[1].Register(Topic, "tea");
        network.Run(1);
        nodes[1].IsCutOff = isSilent;
        stopping.Publish("tea", "sent");
        network.Run(5);
        stopping.Publish("tea", "unsent");

        var departure = new TopicStop(stopping.Context, stopping.Router);
        departure.Begin(Instant.Never, onLeft: static () => { });
        network.RunUntil(() =>
        {
            stopping.Do(_ => departure.Advance(hasPendingObjects: false));
            return departure.HasLeft;
        });

        Assert.Equal(isSilent ? 2 : 0, stopping.Context.Counters.Dropped);
        Assert.Equal(isSilent, stopping.Warnings.Exists(warning => warning.Contains("may miss 2 messages", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_node_that_has_left_should_be_greeted_when_it_is_back_with_the_same_key()
    {
        var network = new RouterNetwork();
        var nodes = network.Start(2);
        nodes[1].Do(router => router.Leave());
        network.Run(1);
        network.Nodes.Clear();
        network.Add(nodes[1].Id).Register(Topic, "tea");
        network.Nodes.Add(nodes[0]);
        nodes[0].Do(router => router.OnNeighbour(nodes[1].Id, isNewLink: true));
        network.Run(1);

        Assert.Equal("tea", Assert.Single(nodes[0].Router.Registry.All).Registration.Name);
    }

    [Fact]
    public void A_member_that_the_cluster_has_removed_should_not_come_back_with_its_last_packets()
    {
        var network = new RouterNetwork();
        var (first, downed) = (network.Add(), network.Add(member: "node"));
        network.Run(1);
        first.Do(router => router.OnClusterMembers(["node"]));
        first.Do(router => router.OnClusterMembers([]));
        downed.Register(Topic, "tea");
        network.Run(20);

        Assert.Empty(first.Router.Nodes);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Nonsense_from_one_node_should_cost_the_others_nothing(ulong seed)
    {
        var (network, random) = (new RouterNetwork(seed), new Random((int)seed));
        var nodes = network.Start(3);
        nodes[0].Register(Topic, "tea");
        network.Nodes.Remove(nodes[2]);
        for (var i = 1UL; i < 2000; i++)
        {
            var session = nodes[0].Router.Nodes.FirstOrDefault(node => node.Id == nodes[2].Id)?.Session;
            byte[] content = [.. Enumerable.Range(0, random.Next(12)).Select(_ => (byte)random.Next(32))];
            var packet = new SessionPacket
            {
                Life = ulong.MaxValue,
                From = (ulong.MaxValue >> 1) + (i / 10),
                To = session?.Number ?? 0,
                Clock = random.NextInt64(long.MinValue, long.MaxValue),
                Sent = (i + 9) % 10,
                Received = (ulong)random.NextInt64(),
                HasGap = true,
                Segment = ByteString.CopyFrom([(byte)((random.Next(1, 10) << 3) | 2), (byte)content.Length, .. content]),
            };
            nodes[0].Do(router => router.OnPacket(nodes[2].Id, packet));
        }

        nodes[0].Received.Clear();
        nodes[1].Publish("tea", "fine");
        network.Run(5);
        Assert.Equal(["fine"], nodes[0].Received);
        Assert.True(nodes[0].Context.Counters.Dropped > 0);
    }

    [Theory]
    [InlineData("prices.*", "prices.tea", true)]
    [InlineData("prices.*", "prices.tea.green", false)]
    [InlineData("prices.*", "prices", false)]
    [InlineData("prices.>", "prices.tea.green", true)]
    [InlineData("prices.>", "prices", false)]
    [InlineData("*.tea", "prices.tea", true)]
    [InlineData("prices.t*", "prices.tea", false)]
    [InlineData("prices", "prices.tea", false)]
    [InlineData(">", "any thing", true)]
    public void Patterns_should_match_as_in_NATS(string pattern, string topic, bool matches) =>
        Assert.Equal(matches, TopicPattern.Matches(pattern, topic));
}
