using HyperToken.Actors;
using HyperToken.Inspection;
using HyperToken.Messaging.Status;
using HyperToken.Operations;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;

namespace HyperToken.Tests.Inspection;

public sealed class NetworkStatusTests : LiveTestKit
{
    [Fact]
    public async Task Every_peer_with_a_status_should_answer_under_its_name()
    {
        var peers = await StartNetworkAsync(5);
        var statuses = await Task.WhenAll(peers.Select((peer, i) => StartPatientAsync(peer, $"node-{i}")));
        await peers[4].BroadcastAcknowledgedAsync("line", "hello"u8.ToArray(), WaitTimeout);

        var network = await statuses[2].AskAsync();

        Assert.Equal((peers[2].Id.ToString(), 5, true, false), (network.Id, network.Peers, network.IsWhole, network.IsSample));
        Assert.Equal(["node-2", "node-0", "node-1", "node-3", "node-4"], network.Nodes.Select(node => node.Name));
        Assert.Equal([0, 1, 1, 1, 1], network.Nodes.Select(node => Math.Min(1, node.Hops)));
        Assert.Contains(peers[0].Id.ToString()[..16], network.Nodes[0].Linked);
        Assert.All(network.Nodes, node => Assert.InRange(node.Delivered, 1, 2));
    }

    [Fact]
    public async Task The_validator_and_the_bans_of_another_peer_should_be_shown()
    {
        var asking = (await StartNetworkAsync(1))[0];
        var strict = await Extension.StartPeerAsync(new PeerOptions
        {
            Id = PeerId.Derive(1, 1),
            Validator = (_, _) => ValueTask.FromResult(MessageVerdict.Reject("junk")),
        });
        await strict.JoinAsync(asking.Contact);
        await StartPatientAsync(strict);
        await asking.BroadcastAsync("line", "junk"u8.ToArray());
        await AwaitConditionAsync(async () => ValidatorCounts.Of((await strict.InspectAsync()).Counters).Rejected == 1, WaitTimeout);

        var stranger = PeerId.Derive(9, 9);
        await strict.BanAsync(stranger, TimeSpan.FromHours(1));
        var nodes = (await (await StartPatientAsync(asking)).AskAsync()).Nodes;

        Assert.Equal([null, new ValidatorCounts(Rejected: 1, Muted: 0, Undecided: 0)], nodes.Select(node => node.Validator));
        Assert.Equal([0, 1], nodes.Select(node => node.BanCount));
        var ban = Assert.Single(nodes[1].Bans);
        Assert.Equal(stranger.ToString(), ban.Peer);
        Assert.InRange(ban.SecondsLeft, 3000, 3600);
    }

    [Fact]
    public async Task A_peer_without_a_status_should_be_counted_but_not_listed()
    {
        var peers = await StartNetworkAsync(2);
        var status = await NetworkStatus.StartAsync(peers[0], "node-0");
        status.CountTimeout = WaitTimeout;

        var network = await status.AskAsync();

        Assert.Equal((2, true), (network.Peers, network.IsWhole));
        Assert.Equal("node-0", Assert.Single(network.Nodes).Name);
    }

    [Fact]
    public async Task A_peer_that_has_crashed_should_be_missing_until_another_of_its_name_replaces_it()
    {
        var peers = await StartNetworkAsync(4);
        var statuses = await Task.WhenAll(peers.Select((peer, i) => StartPatientAsync(peer, $"node-{i}")));
        Assert.Empty((await statuses[0].AskAsync()).Missing);

        await peers[3].KillAsync();

        // Callers within a second share an answer.
        NetworkView network = null!;
        await AwaitConditionAsync(async () => (network = await statuses[0].AskAsync()).Missing.Count > 0, WaitTimeout);
        Assert.Equal(("node-3", false), (Assert.Single(network.Missing).Name, network.IsWhole));
        Assert.Equal(3, network.Nodes.Count);

        var successor = await StartPeerAsync(4);
        await successor.JoinAsync(peers[0].Contact);
        await StartPatientAsync(successor, "node-3");
        await AwaitConditionAsync(async () => (network = await statuses[0].AskAsync()).Missing.Count == 0, WaitTimeout);
        Assert.Equal(4, network.Nodes.Count);
    }

    [Fact]
    public async Task A_peer_that_answers_at_the_last_moment_should_be_either_listed_or_missing()
    {
        var peers = await StartNetworkAsync(2);
        var statuses = await Task.WhenAll(peers.Select((peer, i) => StartPatientAsync(peer, $"node-{i}")));
        var network = await statuses[0].AskAsync();

        // A peer counts its clients when it describes itself. The asker does that when it has stopped waiting, and only then may the other
        // answer.
        var mayAnswer = new TaskCompletionSource();
        statuses[0].ResponseTimeout = TimeSpan.Zero;
        peers[1].Protocols.Attach(new Relay(() => mayAnswer.Task.Wait(WaitTimeout) ? 0 : -1));
        peers[0].Protocols.Attach(new Relay(() =>
        {
            var before = Delivered();
            mayAnswer.SetResult();
            Assert.True(SpinWait.SpinUntil(() => Delivered() > before, WaitTimeout));
            return 0;
        }));

        // Callers within a second share an answer.
        var first = network;
        await AwaitConditionAsync(async () => !ReferenceEquals(first, network = await statuses[0].AskAsync()), WaitTimeout);

        Assert.Single(network.Nodes.Select(node => node.Name).Concat(network.Missing.Select(node => node.Name)), "node-1");

        long Delivered() => peers[0].InspectAsync().Result.Counters.Delivered;
    }

    [Fact]
    public async Task A_stopped_peer_should_get_no_status()
    {
        var peer = await StartPeerAsync(0);
        await peer.KillAsync();

        await Assert.ThrowsAsync<PeerUnavailableException>(() => NetworkStatus.StartAsync(peer));
    }

    [Fact]
    public async Task The_application_should_hear_neither_questions_nor_answers()
    {
        var peers = await StartNetworkAsync(2);
        var statuses = await Task.WhenAll(peers.Select(peer => StartPatientAsync(peer)));
        foreach (var peer in peers)
            await peer.SubscribeAsync(TestActor);

        Assert.Equal(2, (await statuses[0].AskAsync()).Nodes.Count);
        await peers[0].BroadcastAsync("line", "hello"u8.ToArray());

        Assert.Equal("line", FishForMessage<MessageReceived>(static _ => true).Body.Type);
    }

    [Fact]
    public async Task Invalid_status_messages_should_be_ignored()
    {
        var peers = await StartNetworkAsync(2);
        var statuses = await Task.WhenAll(peers.Select((peer, i) => StartPatientAsync(peer, $"node-{i}")));
        await peers[0].BroadcastAsync(StatusQuestion.MessageType, new byte[] { 0xFF, 0x00, 0x13 });
        await peers[0].SendAsync(peers[1].Id, StatusQuestion.MessageType, new NodeStatus("liar", "1", "leaf").ToPayload(question: 7));

        Assert.Equal(["node-1", "node-0"], (await statuses[1].AskAsync()).Nodes.Select(node => node.Name));
    }

    /// <summary>Starts a status that waits for every answer, also on a busy machine.</summary>
    private static async Task<NetworkStatus> StartPatientAsync(HyperTokenPeer peer, string? name = null)
    {
        var status = await NetworkStatus.StartAsync(peer, name);
        status.CountTimeout = status.ResponseTimeout = WaitTimeout;
        return status;
    }

    private sealed class Relay(Func<int> countClients) : IPeerProtocol, IRelaySection
    {
        public int Clients => countClients();

        public object Report() => this;
    }
}
