using Akka.Actor;
using HyperToken.Configuration;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Seeds;
using HyperToken.Transport;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Relay.Tests.Overlay;

/// <summary>Peers whose networks have different names do not link.</summary>
public sealed class NetworkNameTests
{
    [Theory]
    [InlineData("real", "test", "the network 'real'", "the network 'test'", "")]
    [InlineData("real", "test", "the network 'real'", "the network 'test'", "hypertoken.link.encryption = off")]
    [InlineData("real", "\"\"", "the network 'real'", "a network without a name", "")]
    [InlineData("""[real, ""]""", """[test, ""]""", "the network 'real'", "the network 'test'", "")]
    public async Task Both_sides_should_say_why_they_do_not_link(string first, string second, string ofFirst, string ofSecond, string more)
    {
        await using var listener = await NetworkPeer.StartAsync($"{RecordedLog.Config}\nhypertoken.network = {first}\n{more}");
        await using var dialler = await NetworkPeer.StartAsync($"hypertoken.network = {second}\n{more}");
        var log = RecordedLog.Start(listener.System);

        var refusal = await Assert.ThrowsAsync<DialException>(() => dialler.JoinAsync(listener));

        Assert.Contains($"belongs to {ofFirst}, and this peer to {ofSecond}", refusal.Message);
        await log.WaitForTextAsync($"belongs to {ofSecond}, and this peer to {ofFirst}");
        Assert.Equal(1, listener.Peer.Connections.Admission!.NameMismatches);
        Assert.Empty((await listener.Peer.InspectAsync()).Links);
    }

    [Fact]
    public async Task A_running_network_should_take_a_name_peer_by_peer()
    {
        await using var first = await NetworkPeer.StartAsync();
        await using var second = await NetworkPeer.StartAsync();
        await using var forgotten = await NetworkPeer.StartAsync();
        await second.JoinAsync(first);
        await forgotten.JoinAsync(first);

        foreach (var names in (string[])["""[arcade, ""]""", "arcade"])
        {
            foreach (var (peer, other) in ((NetworkPeer, NetworkPeer)[])[(first, second), (second, first)])
            {
                peer.Peer.Connections.ReloadAdmission(HyperTokenSettings.Create($"hypertoken.network = {names}"));
                var text = $"{peer.Address} has {names}";
                await peer.BroadcastAsync(text);
                await Poll.UntilAsync(() => other.Received.Contains(text), "the other has the message");
            }
        }

        await Poll.UntilAsync(async () => (await forgotten.Peer.InspectAsync()).Links.Count == 0, "the peer without a name is alone");
    }

    [Fact]
    public async Task Saved_contacts_of_another_network_should_not_merge_the_two()
    {
        await using var test = await NetworkPeer.StartAsync("hypertoken.network = test");
        await using var real = await NetworkPeer.StartAsync("hypertoken.network = real");
        await using var moved = await NetworkPeer.StartAsync($"{RecordedLog.Config}\nhypertoken.network = real");
        var log = RecordedLog.Start(moved.System);
        var contacts = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(contacts, test.Address);
            await using var keeper = await SeedKeeper.StartAsync(moved.Peer, new SeedOptions { Sources = [], ContactsPath = contacts });
            await log.WaitForTextAsync("belongs to the network 'test'");
            await moved.JoinAsync(real);

            Assert.Equal(real.Peer.Id, Assert.Single((await moved.Peer.InspectAsync()).Links).Id);
            Assert.Empty((await test.Peer.InspectAsync()).Links);
        }
        finally
        {
            File.Delete(contacts);
        }
    }

    [Theory]
    [InlineData("direct")]
    [InlineData("pipe")]
    public async Task Peers_of_one_process_should_link_only_within_their_network(string links)
    {
        using var system = ActorSystem.Create("test", RecordedLog.Config);
        var log = RecordedLog.Start(system);
        var real = await StartAsync("real");

        Assert.Equal(0, (await (await StartAsync("test")).JoinAsync(real.Contact)).Contacts);
        Assert.Equal(1, (await (await StartAsync("[renamed, real]")).JoinAsync(real.Contact)).Contacts);

        await log.WaitForTextAsync("belongs to the network 'real', and this peer to the network 'test'");
        Assert.Single((await real.InspectAsync()).Links);

        Task<HyperTokenPeer> StartAsync(string names) => system.HyperToken().StartPeerAsync(
            new PeerOptions { Settings = HyperTokenSettings.Create($"hypertoken {{ network = {names}, links = {links} }}") });
    }

    [Theory]
    [InlineData("arcade", false)]
    [InlineData("""[arcade, ""]""", true)]
    public async Task A_peer_that_knows_no_names_should_get_a_proof_only_if_the_empty_name_is_accepted(string names, bool getsProof)
    {
        using var keys = KeyPair.Generate();
        using var otherKeys = KeyPair.Generate();
        var settings = HyperTokenSettings.Create($"hypertoken {{ network = {names}, link.encryption = off }}");
        var (near, far) = PipeByteStream.CreatePair("named", "unnamed", bufferBytes: 1 << 16);
        var unnamed = new LinkHandshake(otherKeys, isDialler: true, new byte[LinkHandshake.NonceBytes]);
        var accepting = new PeerAuthentication(keys, settings).RunAsync(near, isDialler: false, expected: null, default);
        var reader = new FrameReader(far.Input, LinkHandshake.MaxFrameBytes);

        unnamed.Receive((await reader.NextAsync()).Frame.Head.Span, out var proof);
        await PeerAuthentication.WriteAsync(far.Output, unnamed.Challenge, default);

        Assert.Equal(getsProof, (await reader.NextAsync()).End is null);
        if (getsProof)
        {
            await PeerAuthentication.WriteAsync(far.Output, proof, default);
            Assert.Equal(otherKeys.Id, (await accepting).Remote);
        }
        else
        {
            Assert.Contains("a network without a name", (await Assert.ThrowsAsync<DialException>(() => accepting)).Message);
        }
    }

    [Theory]
    [InlineData("\"arcade,\"")]
    [InlineData("\"my arcade\"")]
    [InlineData("{ name = arcade }")]
    [InlineData("[{ name = arcade }]")]
    [InlineData("[a, b, c, d, e, f, g, h, i]")]
    public void A_wrong_name_should_be_refused(string names) => Assert.Equal(
        "hypertoken.network",
        Assert.Throws<HyperTokenConfigurationException>(() => HyperTokenSettings.Create($"hypertoken.network = {names}")).Path);
}
