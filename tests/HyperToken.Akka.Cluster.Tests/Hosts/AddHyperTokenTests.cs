using System.Net;
using System.Text;
using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using HyperToken.Configuration;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Relay.Admin;
using HyperToken.Relay.Clients;
using HyperToken.Topics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HyperToken.Clustering.Tests.Hosts;

/// <summary>A host gets its topics, its settings and its admin endpoint through the usual .NET mechanisms.</summary>
public sealed class AddHyperTokenTests
{
    private const string Secret = "a-\"secret\"-\\-${with}-<#marks>";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_hosted_service_should_take_the_topics_and_use_them_as_it_starts(bool isBeforeAkka)
    {
        await using var host = new TestHost();
        if (isBeforeAkka)
            host.Builder.Services.AddHostedService<Greeter>();

        host.AddAkka().AddHyperToken().AddHostedService<Greeter>();
        await host.StartAsync();
        Assert.Equal("hello", await host.Services.GetServices<IHostedService>().OfType<Greeter>().Single().Heard.WaitAsync(Poll.Timeout));
    }

    [Fact]
    public async Task The_peer_should_run_before_the_actors_start_and_have_the_options_of_both_calls()
    {
        using var keys = KeyPair.Generate();
        await using var host = new TestHost();
        HyperTokenPeer? early = null;
        host.AddAkka(configure: akka => akka
                .WithActors((system, _) => early = ClusterPeer.Find(system)?.Peer)
                .WithHyperToken(new ClusterPeerOptions { Keys = keys }))
            .AddHyperToken(options => (options.Address, options.NetworkSecret) = ("ws://127.0.0.1:1/overlay", Secret));
        await host.StartAsync();
        Assert.Equal(keys.Id, early?.Id);
        Assert.Contains("ws://127.0.0.1:1/overlay", early!.Contact.Address, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_topics_that_an_application_has_registered_should_win()
    {
        using var other = ActorSystem.Create("test");
        ITopics own = await HyperTokenTopics.StartAsync(await other.HyperToken().StartPeerAsync());
        await using var host = new TestHost();
        host.AddAkka().AddSingleton(own).AddHyperToken();
        Assert.Same(own, host.Services.GetRequiredService<ITopics>());
    }

    [Fact]
    public void A_call_before_AddAkka_should_be_told_the_order() =>
        Assert.Contains("after AddAkka", Assert.Throws<InvalidOperationException>(() => new ServiceCollection().AddHyperToken()).Message);

    [Fact]
    public async Task A_peer_that_cannot_start_should_fail_the_start_of_the_host_with_the_cause()
    {
        await using var host = new TestHost();
        host.AddAkka("akka.actor.provider = local").AddHyperToken();
        Assert.Contains("provider = cluster", (await Assert.ThrowsAsync<InvalidOperationException>(host.StartAsync)).Message);
    }

    [Fact]
    public async Task The_section_should_take_the_spellings_of_dotnet_and_win_over_hocon()
    {
        const string Json = """
            { "HyperToken": {
                "Role": "web", "Strategy": "Hybrid", "AllowedPeers": [], "Signatures": false, "Supernode": { "Preset": "Standard" },
                "Log": { "MaxUnconfirmed": 7, "ConfirmTimeout": "00:02:00", "KeepFor": "2.00:00:00", "NodeName": "10:00:00", "Path": null },
                "Broadcast": { "CatchUp": true, "MaxPayload": "2 MiB", "MaxWhole": 20000, "Linger": "00:00:00.005" },
                "Topics": { "Selective": ["orders", "users.>"] },
                "Relay": { "MaxClients": 5 } } }
            """;
        await using var host = new TestHost();
        host.Builder.Configuration.AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(Json)));
        host.Builder.Configuration["HYPERTOKEN:MAXLINKS"] = "99";
        host.Builder.Configuration["HYPERTOKEN:KADEMLIA:MAX_PINGS"] = "9";
        host.Builder.Configuration["HyperToken:NetworkSecret"] = Secret;
        host.AddAkka("hypertoken { max-links = 50, log.gap-timeout = 11 s }").AddHyperToken();

        Assert.Equal("web", Hosting.HostedPeer.OptionsOf(host.System)!.Role);
        Assert.Equal(Secret, host.System.Settings.Config.GetString("hypertoken.network-secret"));
        Assert.Equal(5, ClientSettings.Create(host.System.Settings.Config).MaxClients);
        var settings = ClusterPeer.Of(host.System).Peer.Settings;
        Assert.Equal((RoutingStrategy.Hybrid, 99, 9), (settings.Peer.Strategy, settings.MaxLinks, settings.Peer.Kademlia.MaxPings));
        Assert.Equal(["orders", "users.>"], settings.SelectiveTopics);
        var expected = HyperTokenSettings.Create("""
            hypertoken {
              signatures = off
              log { max-unconfirmed = 7, confirm-timeout = 2 m, keep-for = 2 d, node-name = "10:00:00", gap-timeout = 11 s }
              broadcast { catch-up = on, max-payload = 2 MiB, max-whole = 20000 B, linger = 5 ms }
            }
            """);
        Assert.Equal(expected.Log with { DrainTimeout = TimeSpan.FromSeconds(20) }, settings.Log);
        Assert.Equal((expected.Peer.Broadcast, expected.Peer.Signatures), (settings.Peer.Broadcast, settings.Peer.Signatures));
    }

    [Fact]
    public void Every_typed_option_should_reach_its_setting_and_win_over_the_section()
    {
        var options = new HyperTokenOptions
        {
            Role = "web",
            Address = "wss://shop.example",
            Network = "shop",
            NetworkSecret = Secret,
            ClusterPort = 4054,
            SelectiveTopics = ["users.>"],
            DurableTopics = ["orders"],
            FastJson = true,
            LogPath = @"C:\shop\log.db",
            KeepFor = TimeSpan.FromHours(3),
            MaxUnconfirmed = 7,
            ConfirmTimeout = TimeSpan.FromMinutes(2),
        };
        Assert.All(typeof(HyperTokenOptions).GetProperties(), option => Assert.NotNull(option.GetValue(options)));

        var host = new Hosting.HostSettings(Section(("Role", "other"), ("Log:MaxUnconfirmed", "8")), options);
        var settings = HyperTokenSettings.Create(host.ToHocon(fallback: Akka.Configuration.Config.Empty));
        Assert.Equal(("web", "wss://shop.example", 4054), (host.Role, host.Address, settings.Link.ClusterPort));
        Assert.Equal("shop", settings.Network.Own);
        Assert.NotNull(settings.NetworkSecret);
        Assert.Equal(["users.>"], settings.SelectiveTopics);
        Assert.Equal("orders", Assert.Single(settings.Log.DurableTopics).Name);
        var expected = HyperTokenSettings.Create("hypertoken.log { keep-for = 3 h, max-unconfirmed = 7, confirm-timeout = 2 m }");
        Assert.Equal(expected.Log with { Path = options.LogPath }, settings.Log with { DurableTopics = [] });
    }

    [Theory]
    [InlineData("Log:MaxUnconfirmd", "7", "HyperToken:Log:MaxUnconfirmd is not a setting; allowed: ConfirmTimeout, DetectOutages,")]
    [InlineData("MaxUnconfirmed", "7", "HyperToken:MaxUnconfirmed is not a setting; allowed: HyperToken:Log:MaxUnconfirmed.")]
    [InlineData("Log:MaxUnconfirmed", "many", "HyperToken:Log:MaxUnconfirmed is 'many'; allowed: a whole number")]
    [InlineData("Log:ConfirmTimeout", "30", "HyperToken:Log:ConfirmTimeout is '30', without a unit")]
    [InlineData("Log:KeepFor", "24:00:00", "HyperToken:Log:KeepFor is '24:00:00'; allowed: a duration")]
    [InlineData("Log", "on", "HyperToken:Log is one value; allowed: a section with")]
    [InlineData("Log:Path:0", "log.db", "HyperToken:Log:Path is a list or a section; allowed: one value")]
    [InlineData("Topics:Selective:First", "orders", "HyperToken:Topics:Selective is a section")]
    [InlineData("NetworkSecret", "short", "HyperToken:NetworkSecret is not a good secret")]
    public async Task A_wrong_setting_should_stop_the_host_and_be_named_as_it_was_written(string key, string value, string error)
    {
        await using var host = new TestHost();
        host.Builder.Configuration.AddConfiguration(Section((key, value)));
        host.AddAkka().AddHyperToken();
        Assert.StartsWith(error, Assert.Throws<HyperTokenConfigurationException>(() => host.System).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task One_call_should_serve_the_status_the_cluster_and_the_metrics_until_the_host_stops()
    {
        var listen = new IPEndPoint(IPAddress.Loopback, Ports.Free());
        await using var host = new TestHost();
        host.Builder.Services.AddHyperTokenAdmin(new AdminSettings { Listen = listen });
        host.AddAkka().AddHyperToken();
        await host.JoinAsync();

        using var http = new HttpClient { BaseAddress = new Uri($"http://{listen}") };
        var (node, peer) = (Cluster.Get(host.System).SelfAddress, ClusterPeer.Of(host.System).Peer);
        Assert.Contains(node.HostPort(), await http.GetStringAsync("/admin/network"), StringComparison.Ordinal);
        Assert.Contains(node.ToString(), await http.GetStringAsync("/admin/cluster"), StringComparison.Ordinal);
        Assert.Contains(peer.Id.ShortId, await http.GetStringAsync("/metrics"), StringComparison.Ordinal);

        await host.StopAsync();
        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetAsync("/admin/network"));
    }

    [Fact]
    public void An_admin_endpoint_that_other_machines_reach_should_need_a_token() => Assert.Throws<AdminSettingsException>(
        () => new ServiceCollection().AddHyperTokenAdmin(new AdminSettings { Listen = new IPEndPoint(IPAddress.Any, 9100) }));

    private static IConfiguration Section(params (string Key, string? Value)[] settings) => new ConfigurationBuilder()
        .AddInMemoryCollection(settings.Select(setting => KeyValuePair.Create($"HyperToken:{setting.Key}", setting.Value)))
        .Build();

    private sealed class Greeter(ITopics topics, ActorSystem system) : IHostedService
    {
        private readonly TaskCompletionSource<string> _heard = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<string> Heard => _heard.Task;

        public async Task StartAsync(CancellationToken cancellationToken)
        {
            Cluster.Get(system).Join(Cluster.Get(system).SelfAddress);
            await topics.HandleAsync<string>("greetings", new(), (greeting, _) => Task.FromResult(_heard.TrySetResult(greeting.Message)));
            await topics.PublishAsync("greetings", "hello");
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
