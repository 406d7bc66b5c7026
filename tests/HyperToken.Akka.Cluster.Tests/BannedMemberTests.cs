using HyperToken.Overlay.Peer;

namespace HyperToken.Clustering.Tests;

public sealed class BannedMemberTests
{
    [Theory]
    [InlineData("")]
    [InlineData(ClusterNode.Direct)]
    public async Task A_banned_member_should_keep_its_link_and_its_topics_but_not_its_direct_messages(string config)
    {
        await using var node = await ClusterNode.StartAsync(config: config);
        await using var banned = await ClusterNode.StartAsync(node, config: config);
        await ClusterNode.UntilLinkedAsync([node, banned]);
        var peer = node.Peer.Peer;

        await peer.BanAsync(banned.Peer.Peer.Id, TimeSpan.FromHours(1));

        Assert.Equal(SendOutcome.Rejected, await banned.Peer.Peer.SendAsync(peer.Id, "direct", new byte[1]));
        await banned.PublishAsync("still a member");
        await Poll.UntilAsync(() => !node.Received.IsEmpty, "the topic's message has arrived");
        Assert.True(await peer.InspectAsync() is { Links: [_], Table.Count: 1 });

        // A new handshake succeeds too.
        Assert.Equal(peer.Id, (await banned.Peer.Peer.IntroduceAsync(peer.Contact.Address)).Id);
        Assert.Equal(0, peer.Connections.Admission!.BannedHandshakes);
    }
}
