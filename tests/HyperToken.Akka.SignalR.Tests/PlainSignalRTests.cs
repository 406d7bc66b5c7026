using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Logging.Abstractions;

namespace HyperToken.SignalR.Tests;

/// <summary>Compares three nodes with one server that has no backplane.</summary>
public sealed class PlainSignalRTests(ThreeNodes cluster) : ClusterTests(cluster)
{
    private static readonly string[] Names = ["ann", "Ann", "a.*", ">", "a/b", "all", " ", "ü🍵"];

    private readonly DefaultHubLifetimeManager<TestHub> _plain = new(NullLogger<DefaultHubLifetimeManager<TestHub>>.Instance);
    private readonly Dictionary<string, (PipeClient Plain, PipeClient Ours)> _clients = [];

    public static TheoryData<int> Seeds => [1, 2, 3, 4];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task A_random_script_should_deliver_and_throw_the_same(int seed)
    {
        var random = new Random(seed);
        List<string> ids = [null!, "unknown"];
        try
        {
            for (var round = 0; round < 15; round++)
            {
                var (id, user, home) = ($"{seed}-{round}", random.GetItems(Names, 1)[0], Nodes[random.Next(3)].Manager);
                _clients[id] = (await PipeClient.ConnectAsync(_plain, id, user), await PipeClient.ConnectAsync(home, id, user));
                ids.Add(id);

                // Only the messages of one node have an order.
                var sender = Nodes[random.Next(3)].Manager;
                for (var step = 0; step < 25; step++)
                {
                    var call = NextCall(random, [.. ids], method: $"{round}.{step}");
                    var expected = await Record.ExceptionAsync(() => call(_plain));
                    Assert.Equal(expected?.GetType(), (await Record.ExceptionAsync(() => call(sender).WaitAsync(Poll.Timeout)))?.GetType());
                }

                foreach (var (plain, ours) in _clients.Values)
                    Assert.Equal(await plain.TakeReceivedAsync(_plain), await ours.TakeReceivedAsync(sender));

                if (random.Next(3) == 0)
                    await DisconnectAsync(_clients.Keys.ElementAt(random.Next(_clients.Count)));
            }
        }
        finally
        {
            await Task.WhenAll(_clients.Keys.ToArray().Select(DisconnectAsync));
        }
    }

    /// <summary>Plain SignalR would give a message that was meant for one user to everybody who has not signed in.</summary>
    [Fact]
    public async Task A_null_user_should_not_mean_the_anonymous_clients()
    {
        await using var anonymous = await PipeClient.ConnectAsync(Nodes[1]);
        var ann = await ConnectAsync(1, "ann");

        await Nodes[0].Clients.Users(["ann", null!]).SendAsync(Visitor.Say, "private");

        Assert.Equal(["private"], await ann.TakeReceivedAsync(Nodes[0]));
        Assert.DoesNotContain("private", await anonymous.TakeReceivedAsync(Nodes[0].Manager));
    }

    private static Func<HubLifetimeManager<TestHub>, Task> NextCall(Random random, string[] allIds, string method)
    {
        string[] namesOrNone = [.. Names, "", null!];
        var (id, ids) = (random.GetItems(allIds, 1)[0], random.GetItems(allIds, random.Next(5)));
        var (name, users) = (random.GetItems(namesOrNone, 1)[0], random.GetItems(namesOrNone, random.Next(5)));
        var groups = random.GetItems(Names, random.Next(5));
        return random.Next(14) switch
        {
            0 => hub => hub.SendAllAsync(method, [name]),
            1 => hub => hub.SendAllExceptAsync(method, [], ids),
            2 => hub => hub.SendConnectionAsync(id, method, []),
            3 => hub => hub.SendConnectionsAsync(ids, method, []),
            4 => hub => hub.SendGroupAsync(name, method, []),
            5 => hub => hub.SendGroupsAsync(groups, method, []),
            6 => hub => hub.SendGroupExceptAsync(name, method, [], ids),
            7 => hub => hub.SendUserAsync(name, method, []),
            8 => hub => hub.SendUsersAsync(users, method, []),
            9 or 10 => hub => hub.RemoveFromGroupAsync(id, name),
            _ => hub => hub.AddToGroupAsync(id, name),
        };
    }

    private async Task DisconnectAsync(string id)
    {
        _clients.Remove(id, out var client);
        await client.Plain.DisposeAsync();
        await client.Ours.DisposeAsync();
    }
}
