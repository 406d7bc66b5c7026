using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using HyperToken.Relay;
using HyperToken.Relay.Rooms;
using HyperToken.Relay.Tests.Protocol;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace HyperToken.Clustering.Tests.Hosts;

/// <summary>Web applications that are both cluster nodes and relays.</summary>
public sealed class HostedRelayTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task Kept_state_should_survive_at_a_node_that_has_had_no_request_when_the_other_stops()
    {
        await using var idle = await StartAsync(seed: null);
        await using var busy = await StartAsync(idle);
        using (var writer = await AskToEnterAsync(busy))
        {
            await ReadUntilAsync(writer, "room:joined");
            await writer.SendAsync("""{"type":"room:write","entries":[["score",1,"41"]]}""");
            await writer.SendAsync("""{"type":"room:leave"}""");
            await ReadUntilAsync(writer, "room:left");
        }

        await busy.StopAsync();

        using var reader = await AskToEnterAsync(idle);
        Assert.Contains("""{"type":"room:state","entries":[["score",1,"41"]]}""", await ReadUntilAsync(reader, "room:joined"));
        await reader.LeaveAsync();
        await idle.StopAsync();
    }

    private static ActorSystem SystemOf(WebApplication node) => node.Services.GetRequiredService<ActorSystem>();

    private static async Task<WebApplication> StartAsync(WebApplication? seed)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddAkka("shop", akka => akka.AddHocon(ClusterNode.Config, HoconAddMode.Prepend)).AddHyperToken();
        var node = builder.Build();
        node.UseHyperTokenRelay("/relay", _ => new(RoomAccess.Full with { KeepState = TimeSpan.FromHours(1) }));
        await node.StartAsync();
        await Cluster.Get(SystemOf(node)).JoinAsync(Cluster.Get(SystemOf(seed ?? node)).SelfAddress).WaitAsync(Poll.Timeout);

        // Asks the peer, because a request or server code in a room would start a relay that the host has failed to start.
        var peer = ClusterPeer.Of(SystemOf(node)).Peer;
        await Poll.UntilAsync(async () => seed is null || (await peer.InspectAsync()).Links.Count > 0, "the nodes are linked");
        return node;
    }

    private static async Task<ProtocolClient> AskToEnterAsync(WebApplication node)
    {
        var site = new Uri(node.Urls.Single());
        var page = await ProtocolClient.ConnectAsync(new Uri($"ws://{site.Authority}/relay?hypertoken-client=2&hypertoken-start=room"));
        await page.AskToEnterAsync("game");
        return page;
    }

    private static async Task<List<string>> ReadUntilAsync(ProtocolClient page, string type)
    {
        List<string> messages = [await page.NextAsync()];
        while (!messages[^1].Contains(type, StringComparison.Ordinal))
            messages.Add(await page.NextAsync());

        return messages;
    }
}
