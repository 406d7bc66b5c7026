using System.Text;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Relay.Tests.Overlay;

/// <summary>Bans between peers that reach each other over sockets.</summary>
public sealed class BanTests : IDisposable
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly string _folder = Directory.CreateTempSubdirectory("hypertoken-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_ban_should_close_the_link_refuse_new_ones_in_both_directions_and_end_with_an_unban()
    {
        await using var peer = await NetworkPeer.StartAsync();
        await using var banned = await NetworkPeer.StartAsync();
        await banned.JoinAsync(peer);

        await peer.Peer.BanAsync(banned.Peer.Id, Hour);

        await Poll.UntilAsync(async () => await peer.Peer.InspectAsync() is { Links: [], Table.Count: 0 }, "the peer is alone");
        Assert.Contains("may have refused this peer", (await Assert.ThrowsAsync<DialException>(() => banned.JoinAsync(peer))).Message);
        Assert.Contains("which this peer has banned", (await Assert.ThrowsAsync<DialException>(() => peer.JoinAsync(banned))).Message);
        Assert.True(peer.Peer.Connections.Admission!.BannedHandshakes >= 2);

        await peer.Peer.UnbanAsync(banned.Peer.Id);

        await Poll.UntilAsync(async () => await peer.Peer.InspectAsync() is { Links: [_], Table.Count: 1 }, "the two are linked again");
        await banned.BroadcastAsync("back");
        await Poll.UntilAsync(() => peer.Received.Contains("back"), "the peer hears it");
    }

    [Theory]
    [InlineData(10)]
    [InlineData(3_000_000)]
    public async Task A_direct_message_that_comes_through_another_peer_should_be_rejected_and_counted(int length)
    {
        await using var between = await NetworkPeer.StartAsync();
        await using var peer = await NetworkPeer.StartAsync();
        await peer.JoinAsync(between);
        using var keys = KeyPair.Generate();
        await peer.Peer.BanAsync(keys.Id, Hour);
        await using var leaf = await between.System.HyperToken().StartPeerAsync(new PeerOptions { Keys = keys });
        await leaf.JoinAsync(await leaf.IntroduceAsync(between.Address));

        Assert.Equal(SendOutcome.Rejected, await leaf.SendAsync(peer.Peer.Id, "text", new byte[length]));

        Assert.NotEqual(0, (await peer.Peer.InspectAsync()).Counters.ValidationsWith(ValidationOutcome.Banned));
        Assert.Equal(SendOutcome.Delivered, await between.Peer.SendAsync(peer.Peer.Id, "text", Encoding.UTF8.GetBytes("honest")));
        await Poll.UntilAsync(() => !peer.Received.IsEmpty, "the honest message has arrived");
        Assert.Equal("honest", Assert.Single(peer.Received));
    }

    [Fact]
    public async Task A_ban_should_outlast_a_restart_beside_the_key_file()
    {
        var keyFile = Path.Combine(_folder, "peer.key");
        await using var banned = await NetworkPeer.StartAsync();
        await using var forgiven = await NetworkPeer.StartAsync();
        await using (var before = await NetworkPeer.StartAsync(keys: KeyFile.LoadOrCreate(keyFile)))
        {
            await Task.WhenAll(before.Peer.BanAsync(banned.Peer.Id, Hour), before.Peer.BanAsync(forgiven.Peer.Id, Hour));
            await before.Peer.UnbanAsync(forgiven.Peer.Id);
        }

        await using var peer = await NetworkPeer.StartAsync(keys: KeyFile.LoadOrCreate(keyFile));

        var (id, left) = Assert.Single((await peer.Peer.InspectAsync()).Validation.Bans);
        Assert.Equal(banned.Peer.Id, id);
        Assert.InRange(left, Hour / 2, Hour);
        await Assert.ThrowsAsync<DialException>(() => banned.JoinAsync(peer));
        await forgiven.JoinAsync(peer);
    }
}
