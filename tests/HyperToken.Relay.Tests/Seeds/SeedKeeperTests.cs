using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Akka.Actor;
using HyperToken.Bootstrap;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;
using HyperToken.Relay.Tests.Overlay;
using HyperToken.Seeds;

namespace HyperToken.Relay.Tests.Seeds;

/// <summary>Peers that find their network by addresses, over sockets.</summary>
public sealed class SeedKeeperTests : IAsyncLifetime
{
    private readonly List<IAsyncDisposable> _started = [];
    private readonly string _path = Path.GetTempFileName();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _started.Reverse();
        foreach (var started in _started)
            await started.DisposeAsync();

        File.Delete(_path);
    }

    [Fact]
    public async Task A_peer_should_join_through_whoever_answers()
    {
        var (gone, seed, peer) = (await StartAsync(), await StartAsync(), await StartAsync());
        await gone.CrashAsync();
        var events = new ConcurrentQueue<ISeedEvent>();
        var keeper = await KeepAsync(
            peer, new SeedOptions { Sources = [SeedSource.Parse(gone.Address), SeedSource.Parse(seed.Address)], Report = events.Enqueue });

        Assert.Equal(1, (await keeper.Tried).Contacts);
        await Poll.UntilAsync(() => events.Count >= 2, "both were tried");
        Assert.Equal(seed.Address, Assert.Single(events.OfType<SeedJoined>()).Address);
        Assert.StartsWith($"{gone.Address} cannot be reached: ", events.OfType<SeedFailed>().First().Message);
    }

    [Fact]
    public async Task A_source_that_names_nonsense_should_not_end_the_search()
    {
        var (seed, peer) = (await StartAsync(), await StartAsync());
        var keeper = await KeepAsync(peer, new SeedOptions { Sources = [new FixedSource("", "nonsense"), SeedSource.Parse(seed.Address)] });
        Assert.Equal(1, (await keeper.Tried).Contacts);
    }

    [Fact]
    public async Task A_source_that_fails_during_the_stop_should_not_make_the_stop_fail()
    {
        var source = new SlowSource();
        var keeper = await KeepAsync(await StartAsync(), new SeedOptions { Sources = [source] });
        await source.Asked.Task.WaitAsync(Poll.Timeout);

        Assert.Null(await Record.ExceptionAsync(() => keeper.DisposeAsync().AsTask()));
    }

    [Fact]
    public async Task The_first_of_a_network_should_wait_for_others_and_know_itself_among_its_seeds()
    {
        var peer = await StartAsync();
        var events = new ConcurrentQueue<ISeedEvent>();
        // The same peer, at an address that it does not advertise.
        var itself = peer.Address.Replace("127.0.0.1", "localhost", StringComparison.Ordinal);
        var keeper = await KeepAsync(
            peer, new SeedOptions { Sources = [SeedSource.Parse(itself), SeedSource.Parse(peer.Address)], Report = events.Enqueue });
        Assert.Equal(0, (await keeper.Tried).Contacts);

        var second = await StartAsync();
        await KeepAsync(second, new SeedOptions { Sources = [SeedSource.Parse(peer.Address)] });
        await Poll.UntilAsync(async () => (await peer.Peer.InspectAsync()).Table.Count == 1, "the second has found the first");
        Assert.Empty(events);
    }

    [Fact]
    public async Task A_peer_that_is_alone_again_should_look_where_its_seeds_are_now()
    {
        var (seed, peer) = (await StartAsync(), await StartAsync());
        File.WriteAllText(_path, seed.Address);
        var events = new ConcurrentQueue<ISeedEvent>();
        var keeper = await KeepAsync(peer, new SeedOptions { Sources = [SeedSource.Parse($"file:{_path}")], Report = events.Enqueue });
        await keeper.Tried;
        await seed.CrashAsync();

        var moved = await StartAsync();
        File.WriteAllText(_path, moved.Address);
        await Poll.UntilAsync(() => events.OfType<SeedJoined>().Any(joined => joined.Address == moved.Address), "the new seed is found");
    }

    [Fact]
    public async Task A_bootstrap_peer_that_restarts_with_another_id_should_get_its_network_back()
    {
        var seed = await StartAsync();
        await seed.Peer.JoinAsync();
        var others = new[] { await StartAsync(), await StartAsync(), await StartAsync() };
        foreach (var other in others)
            await (await KeepAsync(other, new SeedOptions { Sources = [SeedSource.Parse(seed.Address)] })).Tried;

        await Poll.UntilAsync(async () => (await others[0].Peer.InspectAsync()).Table.Count == 3, "all know each other");
        await seed.CrashAsync();
        await using var restarted = await NetworkPeer.StartAsync(port: seed.Listener.Endpoint.Port);
        await restarted.Peer.JoinAsync();

        await Poll.UntilAsync(async () => (await restarted.Peer.InspectAsync()).Table.Count == 3, "it knows all others");
    }

    [Fact]
    public async Task A_peer_should_be_ready_once_it_has_reached_the_network_it_was_told_to_join()
    {
        var (gone, peer) = (await StartAsync(), await StartAsync());
        await gone.CrashAsync();
        using var http = new HttpClient { BaseAddress = new Uri($"http://{peer.Listener.Endpoint}") };
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("/ready")).StatusCode);
        var events = new ConcurrentQueue<ISeedEvent>();
        await (await KeepAsync(peer, new SeedOptions { Sources = [SeedSource.Parse(gone.Address)], Report = events.Enqueue })).Tried;

        using var alone = await http.GetAsync("/ready");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, alone.StatusCode);
        Assert.Matches($"{Regex.Escape(gone.Address)} cannot be reached: [^.]*refused", await alone.Content.ReadAsStringAsync());
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("/health")).StatusCode);

        var back = await StartAsync(port: gone.Listener.Endpoint.Port);
        await Poll.UntilAsync(async () => (await http.GetAsync("/ready")).StatusCode == HttpStatusCode.OK, "it has joined");

        // The last peer of a network keeps accepting clients.
        await back.CrashAsync();
        events.Clear();
        await Poll.UntilAsync(() => events.OfType<SeedFailed>().Count() > 1, "it has looked for its network twice");
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("/ready")).StatusCode);
    }

    [Fact]
    public async Task A_peer_should_not_be_ready_while_nobody_has_told_it_where_its_network_is()
    {
        var peer = await StartAsync();
        var keeper = await KeepAsync(peer, new SeedOptions { Sources = [new SilentSource()] });
        Assert.Equal(0, (await keeper.Tried).Contacts);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{peer.Listener.Endpoint}") };
        using var ready = await http.GetAsync("/ready");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, ready.StatusCode);
        Assert.Contains("The name büro is unknown.", await ready.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_peer_should_be_told_of_another_one_that_runs_with_its_key()
    {
        using var keys = KeyPair.Generate();
        await using var one = await NetworkPeer.StartAsync(keys: keys);
        await using var twin = await NetworkPeer.StartAsync(keys: keys);
        var events = new ConcurrentQueue<ISeedEvent>();
        await KeepAsync(twin, new SeedOptions { Sources = [SeedSource.Parse(one.Address)], Report = events.Enqueue });

        await Poll.UntilAsync(() => !events.IsEmpty, "it is told");
        Assert.Contains("runs with the same key as this peer", Assert.IsType<SeedFailed>(events.First()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_leaf_whose_only_bootstrap_peer_dies_should_get_what_the_others_say_meanwhile()
    {
        var (seed, second, third) = (await StartAsync(), await StartAsync(), await StartAsync());
        await second.JoinAsync(seed);
        await third.JoinAsync(seed);
        using var system = ActorSystem.Create("leaf", "akka { loglevel = WARNING, stdout-loglevel = OFF }");
        using var keys = KeyPair.Generate();
        await using var leaf = await HyperTokenExtension.For(system).StartPeerAsync(new PeerOptions { Keys = keys });
        var heard = new ConcurrentQueue<string>();
        await leaf.SubscribeAsync(peerEvent =>
        {
            if (peerEvent is MessageReceived message)
                heard.Enqueue(message.Body.Type);
        });
        await using var keeper = await SeedKeeper.StartAsync(
            leaf, new SeedOptions { Sources = [SeedSource.Parse(seed.Address)], ContactsPath = _path });
        await keeper.Tried;
        await Poll.UntilAsync(async () => (await leaf.InspectAsync()).Links.Count == 3, "the leaf has met the others");
        await Poll.UntilAsync(
            () => Array.TrueForAll([seed, second, third], peer => File.ReadAllText(_path).Contains(peer.Address, StringComparison.Ordinal)),
            "they are saved for its next start");

        await seed.CrashAsync();
        await second.Peer.BroadcastAsync("at once", new byte[1]);
        await third.Peer.BroadcastAsync("then", new byte[1]);
        await Poll.UntilAsync(() => heard.Count == 2, "the leaf hears them");
    }

    [Fact]
    public async Task A_leaf_whose_bootstrap_peer_crashes_before_accepting_it_should_try_another()
    {
        // This bootstrap peer is a leaf, so it accepts no leaves. It would elect itself only long after the test.
        const string Slow = "hypertoken { strategy = hybrid, supernode.election-delay = 1 h }";
        await using var seed = await NetworkPeer.StartAsync(Slow);
        var joining = seed.Peer.JoinAsync();
        using var system = ActorSystem.Create("leaf", "akka { loglevel = WARNING, stdout-loglevel = OFF }");
        using var keys = KeyPair.Generate();
        await using var leaf = await HyperTokenExtension.For(system).StartPeerAsync(new PeerOptions { Keys = keys });
        File.WriteAllText(_path, seed.Address);
        await using var keeper = await SeedKeeper.StartAsync(leaf, new SeedOptions { Sources = [SeedSource.Parse($"file:{_path}")] });
        await Poll.UntilAsync(async () => (await leaf.InspectAsync()).Links.Count == 1, "the seed has answered");
        Assert.False(keeper.Tried.IsCompleted);

        var other = await StartAsync();
        File.WriteAllText(_path, other.Address);
        await seed.CrashAsync();
        await Assert.ThrowsAsync<PeerUnavailableException>(() => joining);
        await Poll.UntilAsync(
            async () => (await leaf.InspectAsync()).Links.Any(link => link.Id == other.Peer.Id), "the other is joined through");
    }

    [Fact]
    public async Task Contacts_should_be_saved_and_lead_back_when_every_seed_is_gone()
    {
        File.WriteAllBytes(_path, [(byte)'#', 0, 255, 10, 13, 128, 10]);
        var (seed, other, peer) = (await StartAsync(), await StartAsync(), await StartAsync());
        await other.JoinAsync(seed);
        var options = new SeedOptions { Sources = [SeedSource.Parse(seed.Address)], ContactsPath = _path };
        await using (await SeedKeeper.StartAsync(peer.Peer, options))
            await Poll.UntilAsync(
                () => File.ReadAllText(_path).Contains(other.Address, StringComparison.Ordinal), "the contacts are saved");

        await seed.CrashAsync();
        await peer.CrashAsync();
        var back = await StartAsync();
        Assert.Equal(1, (await (await KeepAsync(back, options)).Tried).Contacts);
        Assert.Single(Directory.GetFiles(Path.GetDirectoryName(_path)!, $"{Path.GetFileName(_path)}*"));
    }

    [Fact]
    public async Task Contacts_should_be_saved_in_a_file_that_cannot_be_replaced()
    {
        // Mounting a file needs root. A name that is too long for a temporary file beside it has the same effect.
        var path = _path + new string('x', 230);
        File.WriteAllText(path, $"# {new string('-', 500)}");
        try
        {
            var (seed, peer) = (await StartAsync(), await StartAsync());
            await using (await SeedKeeper.StartAsync(
                peer.Peer, new SeedOptions { Sources = [SeedSource.Parse(seed.Address)], ContactsPath = path }))
                await Poll.UntilAsync(() => File.ReadLines(path).LastOrDefault() == seed.Address, "the contacts are saved");
        }
        finally
        {
            File.Delete(path);
        }
    }

    [Fact]
    public async Task Contacts_that_cannot_be_saved_should_be_tried_again_only_after_the_announced_pause()
    {
        var (seed, peer) = (await StartAsync(), await StartAsync());
        await peer.JoinAsync(seed);
        var known = await peer.Peer.InspectAsync();
        var folder = Directory.CreateTempSubdirectory("hypertoken-");
        var saved = await SavedContacts.OpenAsync(Path.Combine(folder.FullName, "contacts"), default);
        folder.Delete(recursive: true);

        await Assert.ThrowsAsync<SeedException>(() => saved.SaveAsync(known, known.Time));
        await saved.SaveAsync(known, known.Time + (SavedContacts.SaveInterval / 2));
        await Assert.ThrowsAsync<SeedException>(() => saved.SaveAsync(known, known.Time + SavedContacts.SaveInterval));
    }

    [Fact]
    public async Task The_whole_list_should_be_tried_before_any_address_is_tried_again()
    {
        var (gone, last, peer) = (await StartAsync(), await StartAsync(), await StartAsync());
        await gone.CrashAsync();
        File.WriteAllLines(_path, [.. Enumerable.Range(1, 89).Select(i => $"{gone.Address}/{i}"), last.Address]);
        var events = new ConcurrentQueue<ISeedEvent>();
        var keeper = await KeepAsync(peer, new SeedOptions { ContactsPath = _path, Report = events.Enqueue });

        Assert.Equal(1, (await keeper.Tried).Contacts);
        var failures = events.TakeWhile(seedEvent => seedEvent is SeedFailed).Cast<SeedFailed>().Select(failed => failed.Message).ToArray();
        Assert.NotEmpty(failures);
        Assert.Equal(failures.Distinct(), failures);
    }

    [Fact]
    public async Task Addresses_that_do_not_even_refuse_should_not_hold_up_the_others()
    {
        // The operating system accepts the connections, and nobody ever answers.
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var last = await StartAsync();
        await using var peer = await NetworkPeer.StartAsync("hypertoken.link.handshake-timeout = 5 m");
        File.WriteAllLines(_path, [.. Enumerable.Range(1, 20).Select(i => $"ws://{silent.LocalEndpoint}/{i}"), last.Address]);
        await using var keeper = await SeedKeeper.StartAsync(peer.Peer, new SeedOptions { ContactsPath = _path });

        await Poll.UntilAsync(async () => (await peer.Peer.InspectAsync()).Table.Count == 1, "it has found the last one");
    }

    [Fact]
    public async Task An_unusable_contacts_file_should_be_reported_at_once()
    {
        var peer = await StartAsync();
        var wrong = await Assert.ThrowsAsync<SeedException>(() =>
            SeedKeeper.StartAsync(peer.Peer, new SeedOptions { ContactsPath = Path.Combine(_path, "none", "x") }));
        Assert.Equal($"The file of contacts {_path}/none/x cannot be used: its folder does not exist.", wrong.Message.Replace('\\', '/'));
    }

    [Fact]
    public async Task A_file_that_holds_something_else_should_be_left_as_it_is()
    {
        const string Notes = "my notes";
        File.WriteAllText(_path, Notes);
        var peer = await StartAsync();
        var wrong = await Assert.ThrowsAsync<SeedException>(() =>
            SeedKeeper.StartAsync(peer.Peer, new SeedOptions { ContactsPath = _path }));
        Assert.Contains("holds something other than contacts", wrong.Message, StringComparison.Ordinal);
        Assert.Equal(Notes, File.ReadAllText(_path));
    }

    private async Task<NetworkPeer> StartAsync(int port = 0)
    {
        var peer = await NetworkPeer.StartAsync(port: port);
        _started.Add(peer);
        return peer;
    }

    private async Task<SeedKeeper> KeepAsync(NetworkPeer peer, SeedOptions options)
    {
        var keeper = await SeedKeeper.StartAsync(peer.Peer, options);
        _started.Add(keeper);
        return keeper;
    }

    /// <summary>A custom source, as an application might write it.</summary>
    private sealed class FixedSource(params string[] addresses) : ISeedSource
    {
        public Task<IReadOnlyList<string>> FindAsync(CancellationToken stop) => Task.FromResult<IReadOnlyList<string>>(addresses);
    }

    private sealed class SlowSource : ISeedSource
    {
        public TaskCompletionSource Asked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async Task<IReadOnlyList<string>> FindAsync(CancellationToken stop)
        {
            Asked.SetResult();
            await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new SeedException("No name server answers.");
        }
    }

    private sealed class SilentSource : ISeedSource
    {
        public Task<IReadOnlyList<string>> FindAsync(CancellationToken stop) => throw new IOException("The name büro is unknown.");
    }
}
