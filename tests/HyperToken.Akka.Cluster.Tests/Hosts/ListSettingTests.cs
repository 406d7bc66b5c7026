using Akka.Actor;
using Akka.Configuration;
using HyperToken.Clustering.Hosting;
using HyperToken.Configuration;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Overlay;
using Microsoft.Extensions.Configuration;

namespace HyperToken.Clustering.Tests.Hosts;

/// <summary>Settings as environment variables give them: each is one text.</summary>
public sealed class ListSettingTests
{
    [Fact]
    public void A_variable_that_is_named_like_the_section_should_be_ignored() => Assert.Equal(
        ["a"], HyperTokenSettings.Create(Read(("HYPERTOKEN", "/some/path"), ("HYPERTOKEN:TOPICS:SELECTIVE", "a"))).SelectiveTopics);

    [Fact]
    public void Fast_JSON_should_still_be_accepted() =>
        Assert.True(Read(("HYPERTOKEN:TOPICS:FASTJSON", "true")).GetBoolean("hypertoken.topics.fast-json"));

    [Theory]
    [InlineData("orders.>,invoices")]
    [InlineData("orders.>, invoices,")]
    [InlineData("[orders.>, invoices]")]
    [InlineData("""["orders.>", "invoices"]""")]
    public void Commas_should_separate_topics(string text)
    {
        string[] expected = ["orders.>", "invoices"];
        var durable = HyperTokenSettings.Create(Read(("HYPERTOKEN:TOPICS:DURABLE", text))).Log.DurableTopics;
        Assert.Equal(expected, durable.Select(topic => topic.Name));
        Assert.Equal(expected, HyperTokenSettings.Create(Read(("HYPERTOKEN:TOPICS:SELECTIVE", text))).SelectiveTopics);
    }

    [Fact]
    public void Commas_should_separate_addresses()
    {
        var config = Read(
            ("HyperToken:Relay:AllowedOrigins", "https://a.example,https://b.example"),
            ("HyperToken:Listener:TrustedProxies", "10.0.0.0/8, ::1"));

        Assert.Equal(["https://a.example", "https://b.example"], ClientSettings.Create(config).AllowedOrigins);
        Assert.Equal(2, OverlayListenerSettings.Create(config).TrustedProxies.Count);
    }

    [Fact]
    public void A_lone_comma_should_not_turn_a_check_off() =>
        Assert.Throws<HyperTokenConfigurationException>(() => Read(("HyperToken:AllowedPeers", ",")));

    [Theory]
    [InlineData("""topics.selective = ["orders, invoices"]""", """one topic, 'orders, invoices'. For several, write ["a", "b"]""")]
    [InlineData("topics.selective = orders invoices", "one topic, 'orders invoices'")]
    [InlineData("network-secret = \"the-new-long-secret,the-old-long-secret\"", "is one secret that contains a comma")]
    public async Task A_single_entry_that_looks_like_a_list_should_get_a_warning(string setting, string warning)
    {
        using var system = ActorSystem.Create("shop", $"{RecordedLog.Config}\nhypertoken.{setting}");
        var log = RecordedLog.Start(system);

        await using var peer = await system.HyperToken().StartPeerAsync();

        Assert.Contains(log.Warnings, each => each.Contains(warning));
    }

    private static Config Read(params (string Name, string? Value)[] variables) =>
        new HostSettings(new ConfigurationBuilder().AddInMemoryCollection(variables.ToDictionary()).Build(), new HyperTokenOptions())
            .ToHocon(Config.Empty).WithFallback(HyperTokenSettings.DefaultConfig);
}
