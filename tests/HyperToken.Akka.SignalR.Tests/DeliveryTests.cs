using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace HyperToken.SignalR.Tests;

public sealed class DeliveryTests(ThreeNodes cluster) : ClusterTests(cluster)
{
    [Fact]
    public async Task Each_way_to_address_clients_should_reach_exactly_those_on_every_node()
    {
        var (a, b) = (await ConnectAsync(0, "red"), await ConnectAsync(1, "red", speaksMessagePack: true));
        var (c, d) = (await ConnectAsync(1, "blue"), await ConnectAsync(2));
        var (clients, groups) = (Nodes[0].Clients, Nodes[0].Groups);
        foreach (var (visitor, group) in new[] { (a, "tea"), (c, "tea"), (d, "tea"), (b, "milk") })
            await groups.AddToGroupAsync(visitor.Id, group);

        (string Name, IClientProxy To, Visitor[] Receivers)[] ways =
        [
            ("all", clients.All, [a, b, c, d]),
            ("all except", clients.AllExcept(a.Id, c.Id), [b, d]),
            ("own client", clients.Client(a.Id), [a]),
            ("client", clients.Client(b.Id), [b]),
            ("clients", clients.Clients([a.Id, d.Id, d.Id, "unknown"]), [a, d]),
            ("group", clients.Group("tea"), [a, c, d]),
            ("group except", clients.GroupExcept("tea", a.Id, d.Id), [c]),
            ("groups", clients.Groups("milk", "tea", "empty"), [a, b, c, d]),
            ("user", clients.User("red"), [a, b]),
            ("users", clients.Users("red", "blue", "blue"), [a, b, c]),
            ("a group with a user's name", clients.Group("red"), []),
            ("another hub", Nodes[0].Services.GetRequiredService<IHubContext<OtherHub>>().Clients.All, []),
        ];
        foreach (var (name, to, _) in ways)
            await to.SendAsync(Visitor.Say, name);

        foreach (var visitor in (Visitor[])[a, b, c, d])
            Assert.Equal(
                ways.Where(way => way.Receivers.Contains(visitor)).Select(way => way.Name), await visitor.TakeReceivedAsync(Nodes[0]));
    }

    [Fact]
    public async Task The_messages_of_one_node_should_keep_their_order_however_they_are_addressed()
    {
        var visitor = await ConnectAsync(1, "orderly");
        await Nodes[1].Groups.AddToGroupAsync(visitor.Id, "order");
        var clients = Nodes[0].Clients;
        IClientProxy[] ways = [clients.All, clients.Client(visitor.Id), clients.Group("order"), clients.User("orderly")];

        for (var i = 0; i < 10_000; i++)
            await ways[i % ways.Length].SendAsync(Visitor.Say, $"{i}");

        Assert.Equal(Enumerable.Range(0, 10_000).Select(i => $"{i}"), await visitor.TakeReceivedAsync(Nodes[0]));
    }

    [Fact]
    public async Task A_change_of_a_group_from_another_node_should_hold_on_all_nodes_when_its_call_ends()
    {
        var visitor = await ConnectAsync(1);
        for (var round = 0; round < 20; round++)
        {
            await Nodes[0].Groups.AddToGroupAsync(visitor.Id, "changing");
            await Nodes[2].Clients.Group("changing").SendAsync(Visitor.Say, "inside");
            Assert.Equal(["inside"], await visitor.TakeReceivedAsync(Nodes[2]));

            await Nodes[0].Groups.RemoveFromGroupAsync(visitor.Id, "changing");
            await Nodes[2].Clients.Group("changing").SendAsync(Visitor.Say, "outside");
            Assert.Empty(await visitor.TakeReceivedAsync(Nodes[2]));
        }
    }

    [Fact]
    public async Task A_message_should_travel_to_a_node_only_while_that_has_a_receiver()
    {
        var (first, second) = (await ConnectAsync(1, "twice"), await ConnectAsync(1, "twice"));
        await Task.WhenAll(Nodes[0].Groups.AddToGroupAsync(first.Id, "few"), Nodes[0].Groups.AddToGroupAsync("unknown", "few"));
        string[] targets = [Target.Connection(first.Id), Target.Group("few"), Target.User("twice")];
        foreach (var target in targets)
            Assert.Equal((true, false), (await Nodes[0].SendsElsewhereAsync(target), await Nodes[1].SendsElsewhereAsync(target)));

        await first.DisposeAsync();
        await Task.WhenAll(targets[..2].Select(UntilGoneAsync));
        await Nodes[0].Clients.User("twice").SendAsync(Visitor.Say, "still here");
        Assert.Equal("still here", await second.NextAsync());

        await second.DisposeAsync();
        await Task.WhenAll(UntilGoneAsync(targets[2]), UntilGoneAsync(Target.All));

        Task UntilGoneAsync(string target) => Poll.UntilAsync(async () => !await Nodes[0].SendsElsewhereAsync(target), $"no {target}");
    }

    [Fact]
    public async Task A_message_should_be_serialized_once_for_each_protocol()
    {
        Visitor[] visitors = [await ConnectAsync(0), await ConnectAsync(0, speaksMessagePack: true), await ConnectAsync(1)];
        var heard = 0;
        Array.ForEach(visitors, visitor => visitor.Connection.On<object>("counted", _ => Interlocked.Increment(ref heard)));
        var argument = new Counted();

        await Nodes[0].Clients.Clients([.. visitors.Select(visitor => visitor.Id)]).SendAsync("counted", argument);

        await Task.WhenAll(visitors.Select(visitor => visitor.TakeReceivedAsync(Nodes[0])));
        Assert.Equal((3, 2), (heard, argument.Reads));
    }

    [Fact]
    public async Task An_unreadable_message_should_be_logged_and_cost_no_other()
    {
        var visitor = await ConnectAsync(2);
        await Nodes[0].SendRawAsync(Target.Connection(visitor.Id), "no bytes");
        await Nodes[0].SendRawAsync(Target.Connection(visitor.Id), new Envelope((EnvelopeKind)99, Target.All).ToBytes());

        Assert.Empty(await visitor.TakeReceivedAsync(Nodes[0]));
        await Nodes[2].UntilWarnedAsync("(1 so far) The message is a System.String");
        await Nodes[2].UntilWarnedAsync("(2 so far) The message is of the unknown kind 99");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_client_that_reads_nothing_should_be_closed_and_hold_up_no_other()
    {
        var visitor = await ConnectAsync(1);
        await using var stalled = await PipeClient.ConnectAsync(Nodes[1]);
        var text = new string('x', 1 << 20);

        for (var sent = 0; sent <= Client.MaxBacklogBytes; sent += text.Length)
        {
            Assert.Equal(sent == Client.MaxBacklogBytes, Nodes[1].Warnings.Any(each => each.Contains($"{stalled.Id} is too slow")));
            await Nodes[0].Clients.All.SendAsync(Visitor.Say, text);
            Assert.Equal([text], await visitor.TakeReceivedAsync(Nodes[0]));
        }

        await Poll.UntilAsync(() => stalled.Connection.ConnectionAborted.IsCancellationRequested, "the connection is closed");
    }

    public sealed class Counted
    {
        internal int Reads { get; private set; }

        /// <summary>MessagePack skips a property that it could not set.</summary>
        public int Value { get => ++Reads; init => Reads = value; }
    }
}
