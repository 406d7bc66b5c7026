using HyperToken.Peers;

namespace HyperToken.Tests;

/// <summary>Peers live in actor systems that applications have set up for themselves.</summary>
public abstract class HostSystemTests(string hocon) : LiveTestKit(hocon)
{
    [Theory]
    [InlineData("kademlia")]
    [InlineData("supernode")]
    public async Task Peers_should_join_and_reach_each_other(string strategy)
    {
        var peers = new HyperTokenPeer[3];
        for (var i = 0; i < peers.Length; i++)
        {
            // Only the first peer is to elect itself, however long the others wait for its answer.
            var delay = i == 0 ? "100 ms" : "20 s";
            var settings = SystemSettingsWith(
                $"hypertoken {{ strategy = {strategy}, supernode {{ preset = quick, election-delay = {delay} }} }}");
            peers[i] = await StartPeerAsync(i, settings: settings);
            await peers[i].JoinAsync(i == 0 ? [] : [peers[0].Contact]);
        }

        var heard = CreateTestProbe();
        await peers[2].SubscribeAsync(heard.Ref);
        await peers[1].BroadcastAsync("greeting", new byte[10]);

        await heard.FishForMessageAsync(notification => notification is MessageReceived { Body.Type: "greeting" }, WaitTimeout);
        await peers[0].FindNodeAsync(peers[2].Id);
        Assert.Equal(peers[1].Id, (await peers[1].InspectAsync()).Self.Id);
        await peers[1].LeaveAsync();
    }
}

/// <summary>
/// Akka.NET verifies that messages and the arguments of actors can be serialized. Those of peers never leave the process.
/// </summary>
public sealed class VerifyingSystemTests() : HostSystemTests("akka.actor { serialize-messages = on, serialize-creators = on }");

/// <summary>The system can talk to others by Akka.Remote.</summary>
public sealed class RemoteSystemTests()
    : HostSystemTests("akka { actor.provider = remote, remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 } }");

/// <summary>The system is a member of an Akka cluster.</summary>
public sealed class ClusterSystemTests()
    : HostSystemTests("akka { actor.provider = cluster, remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 } }");
