using System.Text;
using Akka.Actor;
using Akka.Configuration;
using HyperToken.Clustering.Hosting;
using HyperToken.Configuration;
using HyperToken.Messaging.Log;
using Microsoft.Extensions.Configuration;

namespace HyperToken.Clustering.Tests.Hosts;

public sealed class DurableSettingTests
{
    private static readonly DurableDeclaration[] Expected =
    [
        new("Orders"),
        new("invoices.>") { Replicas = 5, Copies = 3, MinCopies = 2, KeepFor = TimeSpan.FromDays(2), KeepBytes = 8L << 30 },
        new("single") { Replicas = 1, Copies = 1 },
    ];

    [Fact]
    public void Hocon_should_declare_topics() => Assert.Equal(Expected, OfHocon("""
        [Orders, {topic = "invoices.>", replicas = 5, copies = 3, min-copies = 2, keep-for = 2 d, keep-bytes = 8 GiB},
         {topic = single, replicas = 1}]
        """));

    [Fact]
    public void Json_should_declare_topics() => Assert.Equal(Expected, OfJson("""
        ["Orders", { "Topic": "invoices.>", "Replicas": 5, "Copies": 3, "MinCopies": 2, "KeepFor": "2.00:00:00", "KEEP_BYTES": "8 GiB" },
         { "Topic": "single", "Replicas": 1 }]
        """));

    [Fact]
    public void Code_should_declare_topics() => Assert.Equal(Expected, Of(new HostSettings(null, new HyperTokenOptions
    {
        DurableTopics =
        [
            "Orders",
            new("invoices.>") { Replicas = 5, Copies = 3, MinCopies = 2, KeepFor = TimeSpan.FromDays(2), KeepBytes = 8L << 30 },
            new("single") { Replicas = 1 },
        ],
    })));

    [Theory]
    [InlineData("\"Orders\"", 1)]
    [InlineData("[{\"topic\": \"Orders\"}]", 1)]
    [InlineData("[]", 0)]
    [InlineData("\"\"", 0)]
    public void Short_forms_should_be_read(string value, int count)
    {
        Assert.Equal(Expected[..count], OfHocon(value));
        Assert.Equal(Expected[..count], OfJson(value));
    }

    [Theory]
    [InlineData("[\"a.>.b\"]", "'a.>.b'; allowed: words between dots")]
    [InlineData("[\"a.*\", \"*.b\"]", "'a.*' and '*.b' overlap")]
    [InlineData("[a, a]", "'a' and 'a' overlap")]
    [InlineData("[{replicas = 3}]", "names no topic")]
    [InlineData("[[a]]", "names no topic")]
    [InlineData("[{topic = a, replica = 3}]", "unknown option replica; allowed: topic, replicas")]
    [InlineData("[{topic = a, copies = 4}]", "4 copies on 3 replicas")]
    [InlineData("[{topic = a, min-copies = 4}]", "4 copies on 3 replicas")]
    [InlineData("[{topic = a, copies = 1, min-copies = 2}]", "min-copies 2 and copies 1")]
    [InlineData("[{topic = a, replicas = 10}]", "'a' with replicas '10'; allowed: a whole number from 1 to 9")]
    [InlineData("[{topic = a, keep-bytes = 1 KiB}]", "'a' with keep-bytes '1 KiB'; allowed: a size from 1048576 B")]
    [InlineData("[{topic = a, keep-for = 3600}]", "without a unit")]
    public void A_wrong_declaration_should_be_explained(string value, string expected) =>
        Assert.Contains(expected, ErrorOf(() => OfHocon(value)));

    [Fact]
    public void Memory_and_ignored_types_should_be_declared_in_all_three_ways()
    {
        var inCode = new HyperTokenOptions { DurableTopics = [new("a") { InMemory = true, IgnoredTypes = ["Shop.Refund", "Note"] }] };
        DurableDeclaration[] topics =
        [
            .. OfHocon("""[{topic = a, in-memory = on, ignored-types = ["Shop.Refund", Note]}]"""),
            .. OfJson("""[{ "Topic": "a", "InMemory": true, "IgnoredTypes": ["Shop.Refund", "Note"] }]"""),
            .. Of(new HostSettings(null, inCode)),
        ];

        Assert.Equal([true, true, true], topics.Select(topic => topic.IsInMemory));
        Assert.All(topics, topic => Assert.Equal(["Shop.Refund", "Note"], topic.IgnoredTypes));
    }

    [Theory]
    [InlineData("log.keep-for")]
    [InlineData("broadcast.repair.window")]
    public void A_retention_without_a_unit_should_be_refused(string setting) => Assert.StartsWith(
        $"hypertoken.{setting} is '86400', without a unit", ErrorOf(() => HyperTokenSettings.Create($"hypertoken.{setting} = 86400")));

    [Fact]
    public void Declarations_should_fit_into_a_frame()
    {
        Assert.Contains("at most 128 entries", ErrorOf(() => OfHocon($"[{string.Join(',', Enumerable.Range(0, 129))}]")));
        Assert.Contains("at most 128 characters", ErrorOf(() => OfHocon(new string('a', 129))));
    }

    [Theory]
    [InlineData("""[{ "Topic": "a", "Replica": 1 }]""", "HyperToken:Topics:Durable:0:Replica is not a setting")]
    [InlineData("""[{ "Topic": "a", "Copies": 4 }]""", "HyperToken:Topics:Durable is 'a' with 4 copies")]
    public void An_error_should_name_the_setting_as_the_user_did(string value, string expected) =>
        Assert.StartsWith(expected, ErrorOf(() => OfJson(value)));

    [Fact]
    public async Task A_peer_outside_a_cluster_should_not_start()
    {
        using var system = ActorSystem.Create("test", "hypertoken.topics.durable = [orders]");
        var error = await Assert.ThrowsAsync<HyperTokenConfigurationException>(() => system.HyperToken().StartPeerAsync());
        Assert.Contains("outside a cluster", error.Message);
    }

    private static string ErrorOf(Func<object> read) => Assert.Throws<HyperTokenConfigurationException>(read).Message;

    private static IReadOnlyList<DurableDeclaration> OfHocon(string value) =>
        HyperTokenSettings.Create($"hypertoken.topics.durable = {value}").Log.DurableTopics;

    private static IReadOnlyList<DurableDeclaration> OfJson(string value)
    {
        using var json = new MemoryStream(Encoding.UTF8.GetBytes($$"""{ "HyperToken": { "Topics": { "Durable": {{value}} } } }"""));
        return Of(new HostSettings(new ConfigurationBuilder().AddJsonStream(json).Build(), new HyperTokenOptions()));
    }

    private static IReadOnlyList<DurableDeclaration> Of(HostSettings host) =>
        HyperTokenSettings.Create(host.ToHocon(Config.Empty).WithFallback(HyperTokenSettings.DefaultConfig)).Log.DurableTopics;
}
