using HyperToken.Overlay.Identity;

namespace HyperToken.Relay.Tests.Overlay;

/// <summary>A second process comes with the key of a peer that is linked.</summary>
[Trait("Category", "Slow")]
public sealed class SameKeyTests
{
    private static readonly string Config = $$"""
        {{RecordedLog.Config}}
        akka.loglevel = DEBUG
        hypertoken.link { keep-alive = 1 h, idle-timeout = 1 h, handshake-timeout = 5 s }
        """;

    [Fact]
    public async Task A_peer_that_returns_at_another_address_should_replace_its_silent_link()
    {
        await using var survivor = await NetworkPeer.StartAsync(Config);
        var keys = KeyPair.Generate();
        await using var killed = await Neighbour.ConnectAsync(survivor.Peer, survivor.Address, keys);
        await using var back = await NetworkPeer.StartAsync(Config, keys);

        await Poll.UntilAsync(
            async () => await TryDialAsync(back, survivor) is null && await AddressOfLinkAsync(survivor) == back.Address,
            "the survivor has a link to the new address");
    }

    [Fact]
    public async Task A_second_peer_with_the_same_key_should_back_off_and_not_replace_the_link()
    {
        await using var other = await NetworkPeer.StartAsync(Config);
        var keys = KeyPair.Generate();
        await using var first = await NetworkPeer.StartAsync(Config, keys);
        await using var twin = await NetworkPeer.StartAsync(Config, keys);
        var log = RecordedLog.Start(other.Peer.Extension.System);
        await first.JoinAsync(other);

        await Poll.UntilAsync(
            async () => (await TryDialAsync(twin, other))?.Message.Contains("has closed the last links at once") == true, "it backs off");
        await log.WaitForTextAsync("which is still there");
        Assert.Equal(first.Address, await AddressOfLinkAsync(other));
    }

    private static Task<Exception?> TryDialAsync(NetworkPeer from, NetworkPeer to) =>
        Record.ExceptionAsync(() => from.Peer.IntroduceAsync(to.Address));

    private static async Task<string?> AddressOfLinkAsync(NetworkPeer peer) =>
        (await peer.Peer.InspectAsync()).Links.SingleOrDefault()?.Address;
}
