using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Topics;

namespace HyperToken.Messaging.Tests.Topics;

public sealed class GroupTests
{
    private static readonly Registration Member = new(RegistrationKind.Member, "orders", "billing", MemberNumber: 1);

    /// <summary><see cref="RouterNode"/> fails if a subscription starts while another runs.</summary>
    [Theory]
    [MemberData(nameof(TopicRouterTests.Seeds), MemberType = typeof(TopicRouterTests))]
    public void One_node_at_a_time_should_dispatch_while_members_come_and_go_and_packets_get_lost(ulong seed)
    {
        var (network, random) = (new RouterNetwork(seed) { Loss = 0.1 }, new Random((int)seed));
        var nodes = network.Start(5);
        var dispatchers = new HashSet<RouterNode>();
        for (var i = 0; i < 300; i++)
        {
            nodes[random.Next(nodes.Length)].Do(router => router.Register(Member, random.Next(2)));
            network.Run(random.Next(4) == 0 ? random.NextDouble() : 0);
            dispatchers.UnionWith(nodes.Where(node => node.Dispatches is not null));
        }

        Join(nodes);
        network.RunUntil(() => nodes[0].Dispatches is not null);
        Assert.True(dispatchers.Count > 1);
    }

    [Fact]
    public void A_dispatcher_that_is_cut_off_should_keep_its_role_until_the_cluster_removes_it()
    {
        var network = new RouterNetwork();
        RouterNode[] nodes = [network.Add(member: "first"), network.Add(member: "second")];
        Join(nodes);
        network.RunUntil(() => nodes[0].Dispatches is not null);
        network.Run(1);
        nodes[1].Do(router => router.OnClusterMembers(["first"]));
        nodes[0].IsCutOff = true;
        network.Run(60);
        Assert.Null(nodes[1].Dispatches);

        network.Nodes.Remove(nodes[0]);
        nodes[1].Do(router => router.OnClusterMembers([]));
        network.Run(1);
        Assert.NotNull(nodes[1].Dispatches);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_new_node_should_not_dispatch_until_a_slow_member_has_answered_or_is_removed(bool answers)
    {
        var network = new RouterNetwork();
        RouterNode[] nodes = [network.Add(member: "slow"), network.Add(member: "publisher")];
        Join(nodes[..1]);
        network.RunUntil(() => nodes[0].Dispatches is not null);
        network.Run(1);
        nodes[0].IsCutOff = true;
        var added = network.Add(member: "new");
        added.Do(router => router.OnClusterMembers(["publisher", "slow"]));
        Join([added]);
        network.Run(20);
        Assert.Null(added.Dispatches);

        if (answers)
        {
            nodes[0].IsCutOff = false;
        }
        else
        {
            network.Nodes.Remove(nodes[0]);
            added.Do(router => router.OnClusterMembers(["publisher"]));
        }

        network.Run(3);
        Assert.Equal(!answers, added.Dispatches is not null);
        Assert.False(added.Router.Groups.Find(Member.Name, Member.Label)!.IsStartPending);
    }

    [Fact]
    public void A_process_that_says_hello_before_the_cluster_removes_the_last_one_at_its_address_should_take_part_once_it_has_joined()
    {
        var network = new RouterNetwork();
        var dispatcher = network.Add(member: "first");
        dispatcher.Do(router => router.OnClusterMembers(["second"]));
        var restarted = network.Add(member: "second");
        Join([dispatcher, restarted]);
        network.Run(2);

        dispatcher.Do(router => router.OnClusterMembers([]));
        network.Run(1);
        dispatcher.Do(router => router.OnClusterMembers(["second"]));
        network.Run(10);
        dispatcher.Dispatch("one");
        dispatcher.Dispatch("two");
        network.Run(1);
        Assert.Single(restarted.Tasks);
    }

    [Fact]
    public void Members_should_share_the_messages_and_a_slow_one_should_get_fewer()
    {
        var (network, nodes) = StartGroup(3);
        for (var i = 0; i < 30; i += 2)
        {
            nodes[0].Dispatch($"{i}");
            nodes[0].Dispatch($"{i + 1}");
            network.Run(0.1);
            Array.ForEach(nodes[..2], ConfirmAll);
        }

        Assert.Equal(Enumerable.Range(0, 30), nodes.SelectMany(node => node.Tasks).Select(task => int.Parse(task.Text)).Order());
        Assert.Single(nodes[2].Tasks);
        Assert.All(nodes[..2], node => Assert.InRange(node.Tasks.Count, 10, 19));
    }

    [Theory]
    [InlineData("falls silent", 2, 10, true)]
    [InlineData("stops", 0, 1, true)]
    [InlineData("has left before", 0, 1, false)]
    public void Another_member_should_get_the_message_if_the_first_fails_to_confirm_it(
        string fault, int notBefore, int within, bool isMarked)
    {
        var (network, nodes) = StartGroup(2);
        nodes[0].Dispatch("for the first");
        if (fault == "has left before")
            nodes[1].Do(router => router.Register(Member, 0));

        var delivery = nodes[0].Dispatch("order");
        ConfirmAll(nodes[0]);
        network.Run(0.05);
        nodes[1].IsCutOff = fault == "falls silent";
        if (fault == "stops")
        {
            nodes[1].Do(router => router.Register(Member, 0));
            nodes[1].Do(router => router.Members.OnMemberStopped(Member));
        }

        network.Run(notBefore);
        Assert.True(notBefore == 0 || nodes[0].Tasks.Count == 1);
        network.Run(within - notBefore);
        Assert.Equal([("for the first", false), ("order", isMarked)], nodes[0].Tasks.Select(task => (task.Text, task.IsMarked)));
        Assert.Equal((false, isMarked ? 1 : 0), (nodes[0].Confirmed.Contains(delivery), nodes[0].Context.Counters.Repeated));

        ConfirmAll(nodes[0]);
        Assert.Contains(delivery, nodes[0].Confirmed);
    }

    [Fact]
    public void A_late_confirmation_should_withdraw_the_copy_of_another_member()
    {
        var (network, nodes) = StartGroup(2);
        var delivery = nodes[0].Dispatch("order");
        nodes[0].Do(router => router.Members.Settle(nodes[0].Tasks[0].Job.Lease!, new Outcome(OutcomeKind.Failed)));
        network.Run(1);
        Assert.Equal(1, Assert.Single(nodes[1].Tasks).Job.Failures);

        nodes[0].Do(router => router.Members.Settle(nodes[0].Tasks[0].Job.Lease!, Outcome.Confirmed));
        network.Run(1);
        Assert.Equal([nodes[1].Tasks[0].Job], nodes[1].Withdrawn);
        Assert.Contains(delivery, nodes[0].Confirmed);
    }

    private static void Join(RouterNode[] nodes) => Array.ForEach(nodes, node => node.Do(router => router.Register(Member, 1)));

    private static void ConfirmAll(RouterNode node) => node.Do(router =>
        node.Tasks.FindAll(each => !each.Job.Lease!.IsReported)
            .ForEach(each => router.Members.Settle(each.Job.Lease!, Outcome.Confirmed)));

    private static (RouterNetwork, RouterNode[]) StartGroup(int count)
    {
        var network = new RouterNetwork();
        var nodes = network.Start(count);
        Join(nodes);
        network.Run(2);
        return (network, nodes);
    }
}
