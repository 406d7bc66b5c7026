using System.Collections.Concurrent;
using Akka.Actor;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Peers;

namespace HyperToken.Relay.Tests.Overlay;

/// <summary>A peer with a higher <c>max-payload</c> sends a message that its receiver does not accept.</summary>
public sealed class UnequalPayloadLimitTests : IAsyncLifetime
{
    private const string Setting = "hypertoken.broadcast.max-payload";
    private const string Higher = $"{Setting} = 32 MiB\n";
    private const string Tiny = $"{Setting} = 1 KiB\n";

    private readonly ConcurrentQueue<PeerId> _closedAtReceiver = [];
    private readonly List<NetworkPeer> _started = [];
    private NetworkPeer _receiver = null!;
    private HyperTokenPeer _sender = null!;
    private RecordedLog _receiverLog = null!;
    private RecordedLog _senderLog = null!;

    public static TheoryData<string, int, bool> Cases => new()
    {
        { "", 20_000_000, false }, { "", 20_000_000, true }, { Tiny, 2_000, false }, { Tiny, 2_000, true },
    };

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Both_should_name_the_setting_for_a_direct_message_and_later_ones_arrive(string limit, int bytes, bool isForwarded)
    {
        await StartAsync(limit, isForwarded);

        var outcome = await _sender.SendAsync(_receiver.Peer.Id, "film", new byte[bytes]);

        Assert.Equal(SendOutcome.TooLong, outcome);
        Assert.Equal(SendOutcome.Delivered, await _sender.SendAsync(_receiver.Peer.Id, "text", "later"u8.ToArray()));
        await AssertBothNameTheSettingAsync();
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Both_should_name_the_setting_for_a_broadcast_and_later_ones_arrive(string limit, int bytes, bool isForwarded)
    {
        await StartAsync(limit, isForwarded);

        await _sender.BroadcastAsync("film", new byte[bytes]);
        await _sender.BroadcastAsync("text", "later"u8.ToArray());

        await AssertBothNameTheSettingAsync();
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var peer in _started)
            await peer.DisposeAsync();
    }

    private async Task AssertBothNameTheSettingAsync()
    {
        await Poll.UntilAsync(() => !_closedAtReceiver.IsEmpty || _receiver.Received.Contains("later"), "the later message has arrived");
        Assert.Empty(_closedAtReceiver);
        await _receiverLog.WaitForTextAsync(Setting);
        await _senderLog.WaitForTextAsync(Setting);
        Assert.Equal(["later"], _receiver.Received);
    }

    /// <param name="limit">The receiver's setting.</param>
    /// <param name="isForwarded">Whether the sender is a leaf of a peer with the same limit, and has no link to the receiver.</param>
    private async Task StartAsync(string limit, bool isForwarded)
    {
        var higher = await StartPeerAsync(Higher);
        var home = isForwarded ? await StartPeerAsync(Higher) : higher;
        _sender = isForwarded ? await StartLeafAsync(home.System, higher.Peer.Contact) : higher.Peer;
        _senderLog = RecordedLog.Start(home.System);

        _receiver = await StartPeerAsync(limit);
        _receiverLog = RecordedLog.Start(_receiver.System);
        await _receiver.JoinAsync(higher);
        await Poll.UntilAsync(async () => (await higher.Peer.InspectAsync()).Table.Contains(_receiver.Peer.Id), "the two know each other");
        await _receiver.Peer.SubscribeAsync(peerEvent =>
        {
            if (peerEvent is MembershipChanged { Change: MembershipChange.LinkClosed } closed && closed.Contact.Id == higher.Peer.Id)
                _closedAtReceiver.Enqueue(closed.Contact.Id);
        });
    }

    private static async Task<HyperTokenPeer> StartLeafAsync(ActorSystem system, Contact supernode)
    {
        var leaf = await system.HyperToken().StartPeerAsync(new PeerOptions { Keys = KeyPair.Generate() });
        await leaf.JoinAsync(supernode);
        return leaf;
    }

    private async Task<NetworkPeer> StartPeerAsync(string config)
    {
        var peer = await NetworkPeer.StartAsync($"{RecordedLog.Config}\n{config}hypertoken.supernode.supernodes-per-leaf = 1");
        _started.Add(peer);
        return peer;
    }
}
