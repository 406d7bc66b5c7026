using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using HyperToken.Configuration;
using HyperToken.Overlay.Claims;
using HyperToken.Seeds;

namespace HyperToken.Online.Tests;

/// <summary>One call takes a server or a laptop online, and disposing it leaves.</summary>
public sealed class ConnectTests : OnlineTestKit
{
    [Fact]
    public async Task Two_laptops_should_ask_each_other_at_once_and_with_8_MB()
    {
        await using var server = await StartServerAsync();
        await using var ann = await StartLaptopAsync(server);
        await using var ben = await StartLaptopAsync(server);
        ben.Answer<byte[], byte[]>("reverse", (request, _) => [.. Enumerable.Reverse(request)]);
        var large = RandomNumberGenerator.GetBytes(8_000_000);

        Assert.Equal([2, 1], await ann.AskAsync<byte[]>(ben.Id, "reverse", new byte[] { 1, 2 }));
        var answer = await ann.AskAsync<byte[]>(ben.Id, "reverse", large, Poll.Timeout);

        Assert.True(Enumerable.Reverse(large).SequenceEqual(answer));
        Assert.True((await server.InspectAsync()).Counters.RoutesRelayed > 0);
    }

    [Fact]
    public async Task Large_messages_in_several_channels_should_share_the_links_of_a_carrier_and_all_arrive()
    {
        await using var server = await StartServerAsync();
        await using var ann = await StartLaptopAsync(server);
        await using var ben = await StartLaptopAsync(server);

        var checks = Enumerable.Range(0, 4).Select(async number =>
        {
            var sender = await ann.JoinChannelAsync($"table {number}");
            var reader = await ben.JoinChannelAsync($"table {number}");
            var file = RandomNumberGenerator.GetBytes(3_000_000);
            await sender.BroadcastAsync("file", file);

            var received = await reader.ReadAsync<byte[]>("file").FirstAsync();
            Assert.True(file.SequenceEqual(received.Message));
        });

        await Task.WhenAll(checks).WaitAsync(Poll.Timeout);
    }

    [Fact]
    public async Task A_server_should_answer_while_it_waits_for_a_silent_bootstrap_peer()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var address = $"127.0.0.1:{Ports.Free()}";
        var started = new TaskCompletionSource<HyperTokenPeer>(TaskCreationOptions.RunContinuationsAsynchronously);
        var connecting = ConnectAsync(new()
        {
            Listen = address,
            Join = [$"{silent.LocalEndpoint}"],
            BeforeJoin = peer =>
            {
                peer.Answer<string, string>("ping", (_, _) => "pong");
                started.SetResult(peer);
            },
        });
        await using var server = await started.Task.WaitAsync(Poll.Timeout);
        using (await silent.AcceptSocketAsync())
        {
            await using var other = await ConnectAsync(new() { Listen = AnyPort, Join = [address] });
            await Poll.UntilAsync(async () => (await other.InspectAsync()).Links is not [], "a link");

            Assert.Equal("pong", await other.AskAsync<string>(server.Id, "ping", ""));
        }

        silent.Stop();
        Assert.Same(server, await connecting);
    }

    [Fact]
    public async Task A_folder_should_keep_the_id_the_claims_and_the_contacts()
    {
        var options = new ConnectOptions { Listen = $"127.0.0.1:{Ports.Free()}", Folder = Folder("server") };
        var first = await ConnectAsync(options);
        await using (var laptop = await ConnectAsync(new() { Join = [options.Listen], Folder = Folder("laptop") }))
        {
            var claimed = await laptop.ClaimAsync("coin", "ann"u8.ToArray(), DateTimeOffset.UtcNow.AddDays(1));
            Assert.Equal(ClaimVerdict.Claimed, claimed.Verdict);
            var contacts = Path.Join(Folder("laptop"), "contacts.txt");
            await Poll.UntilAsync(() => File.ReadAllText(contacts).Contains(options.Listen, StringComparison.Ordinal), "a saved contact");
        }

        await first.DisposeAsync();

        await using var second = await ConnectAsync(options);
        await using var sameLaptop = await ConnectAsync(new() { Folder = Folder("laptop") });
        Assert.Equal(first.Id, second.Id);
        await Poll.UntilAsync(async () => (await sameLaptop.FindClaimAsync("coin")).Verdict == ClaimVerdict.Claimed, "the claim is found");
    }

    [Fact]
    public async Task A_folder_should_serve_one_peer_at_a_time()
    {
        var options = new ConnectOptions { Listen = AnyPort, Folder = Folder("with \"odd\" ${name} ü") };
        await using var first = await ConnectAsync(options);

        var refusal = await Assert.ThrowsAsync<IOException>(() => ConnectAsync(options));

        Assert.StartsWith("Another peer uses the folder", refusal.Message, StringComparison.Ordinal);
        Assert.True(File.Exists(Path.Join(options.Folder, "claims.db")));
    }

    [Fact]
    public async Task Disposing_should_deliver_the_last_broadcast_and_may_be_repeated()
    {
        await using var server = await StartServerAsync();
        using var subscription = server.Subscribe<string>("line", TestActor);
        var laptop = await StartLaptopAsync(server);

        await laptop.BroadcastAsync("line", "goodbye");
        await laptop.DisposeAsync();
        await laptop.DisposeAsync();

        Assert.Equal("goodbye", (await ExpectMsgAsync<Received<string>>()).Message);
        Assert.True(laptop.Stopped.IsCancellationRequested);
    }

    [Fact]
    public async Task A_server_beyond_loopback_should_need_a_secret_and_leave_nothing_open_without_one()
    {
        var listen = $"127.0.0.1:{Ports.Free()}";
        var options = new ConnectOptions { Listen = listen, Advertise = "ws://peer.example:4100", Folder = Folder("server") };

        await Assert.ThrowsAsync<HyperTokenConfigurationException>(() => ConnectAsync(options));

        await using var peer = await ConnectAsync(options with { Secret = RandomNumberGenerator.GetHexString(64) + "\n" });
        Assert.Equal("ws://peer.example:4100/overlay", peer.Contact.Address);
    }

    [Fact]
    public async Task A_laptop_that_nobody_accepts_should_fail_with_the_cause()
    {
        await using var server = await ConnectAsync(new() { Listen = AnyPort, Network = "arcade" });

        var options = new ConnectOptions { Join = [server.Contact.Address], Network = "test" };
        var refusal = await Assert.ThrowsAsync<SeedException>(() => ConnectAsync(options));

        Assert.Contains("arcade", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Servers_should_find_each_other_in_whatever_order_they_start()
    {
        var later = $"127.0.0.1:{Ports.Free()}";
        await using var early = await ConnectAsync(new() { Listen = AnyPort, Join = [later] });
        await using var late = await ConnectAsync(new() { Listen = later });

        await Poll.UntilAsync(async () => (await late.InspectAsync()).Links.Any(link => link.Id == early.Id), "they link");
    }

    public static TheoryData<ConnectOptions, string> WrongOptions => new()
    {
        { new(), "needs Join" },
        { new() { Listen = "4100" }, "Listen is '4100'" },
        { new() { Join = ["no address"] }, "Join has 'no address'" },
        { new() { Join = ["127.0.0.1:4100"], Advertise = "ws://a.example" }, "Advertise needs Listen" },
        { new() { Listen = AnyPort, Secret = " " }, "Secret is empty" },
    };

    [Theory]
    [MemberData(nameof(WrongOptions), DisableDiscoveryEnumeration = true)]
    public async Task Wrong_options_should_be_refused_by_name(ConnectOptions options, string cause)
    {
        var refusal = await Assert.ThrowsAsync<ArgumentException>(() => ConnectAsync(options));

        Assert.Contains(cause, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Printed_options_should_not_show_the_secret() =>
        Assert.DoesNotContain("hush", new ConnectOptions { Secret = "hush" }.ToString(), StringComparison.Ordinal);
}
