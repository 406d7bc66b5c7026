using HyperToken.Configuration;
using HyperToken.Node.Configuration;
using HyperToken.Relay.Clients;

namespace HyperToken.Node.Tests;

public sealed class EnvironmentSettingsTests
{
    [Fact]
    public void A_variable_should_set_what_its_name_says()
    {
        var config = Read(
            ("HYPERTOKEN__KADEMLIA__K", "8"),
            ("hypertoken__route__time_to_live", " 7 "),
            ("HYPERTOKEN__ASK_TIMEOUT", "30 s"),
            ("HYPERTOKEN_K", "9"),
            ("HYPERTOKEN_ADMIN_TOKEN", "secret")).Config;

        var settings = HyperTokenSettings.Create(config);
        Assert.Equal((8, 7, TimeSpan.FromSeconds(30)), (settings.Peer.Kademlia.K, settings.Peer.RouteTimeToLive, settings.AskTimeout));
        Assert.Equal("hypertoken", Assert.Single(config.Root.GetObject().Items.Keys));
    }

    [Theory]
    [InlineData("https://a.example", "https://a.example")]
    [InlineData("[\"https://a.example\", \"https://b.example\"]", "https://a.example https://b.example")]
    [InlineData("[https://a.example, https://b.example]", "https://a.example https://b.example")]
    [InlineData("[]", "")]
    public void A_list_may_be_written_as_in_a_file_without_quotes_or_as_its_only_entry(string value, string origins) =>
        Assert.Equal(
            origins, string.Join(' ', ClientSettings.Create(Read(("HYPERTOKEN__RELAY__ALLOWED_ORIGINS", value)).Config).AllowedOrigins));

    [Theory]
    [InlineData("a = \"b\" # \\ ${c} { [")]
    [InlineData("[x]")]
    public void Any_text_should_arrive_as_it_is(string value) =>
        Assert.Equal(value, Read(("HYPERTOKEN__STRATEGY", value)).Config.GetString("hypertoken.strategy"));

    [Theory]
    [InlineData("HYPERTOKEN__KADEMLIA__K", "0", "HYPERTOKEN__KADEMLIA__K is '0'; allowed: a whole number from 1 to 255.")]
    [InlineData("HYPERTOKEN__KADEMLIA__KK", "8", "HYPERTOKEN__KADEMLIA__KK is not a setting; allowed: alpha, ")]
    [InlineData("HYPERTOKEN__STRATGY", "naive", "HYPERTOKEN__STRATGY is not a setting; allowed: ")]
    public void A_wrong_setting_should_be_named_by_its_variable(string name, string value, string said)
    {
        var settings = Read((name, value));

        Assert.StartsWith(
            said, settings.Explain(Assert.Throws<HyperTokenConfigurationException>(() => HyperTokenSettings.Create(settings.Config))));
    }

    [Fact]
    public void A_variable_for_a_section_and_two_for_one_setting_should_be_refused()
    {
        Assert.StartsWith(
            "HYPERTOKEN__KADEMLIA names a section; ", Assert.Throws<UsageException>(() => Read(("HYPERTOKEN__KADEMLIA", "8"))).Message);
        Assert.Equal(
            "HYPERTOKEN__LINKS__X is not a setting; HYPERTOKEN__LINKS is one by itself.",
            Assert.Throws<UsageException>(() => Read(("HYPERTOKEN__LINKS__X", "8"))).Message);
        Assert.StartsWith(
            "hypertoken__links and HYPERTOKEN__LINKS mean the same setting; ",
            Assert.Throws<UsageException>(() => Read(("HYPERTOKEN__LINKS", "pipe"), ("hypertoken__links", "direct"))).Message);
    }

    [Fact]
    public async Task The_command_line_should_win_over_the_environment_and_that_over_a_file()
    {
        using var file = new TemporaryFile("hypertoken.kademlia { k = 700, alpha = 700 }\nhypertoken.route.time-to-live = 700");
        var environment = new Dictionary<string, string> { ["HYPERTOKEN__KADEMLIA__K"] = "800", ["HYPERTOKEN__KADEMLIA__ALPHA"] = "800" };

        Assert.Contains("HYPERTOKEN__KADEMLIA__K is '800'", await RefusedAsync("up"));
        Assert.Contains("HYPERTOKEN__KADEMLIA__ALPHA is '800'", await RefusedAsync("up", "--k", "8"));
        Assert.Contains("hypertoken.route.time-to-live is '700'", await RefusedAsync("up", "--k", "8", "--alpha", "2"));
        Assert.Contains("HYPERTOKEN__KADEMLIA__K is '800'", await RefusedAsync("peer"));
        Assert.Contains("HYPERTOKEN__KADEMLIA__K is '800'", await RefusedAsync("relay"));

        async Task<string> RefusedAsync(params string[] arguments)
        {
            using var node = NodeProcess.StartWith(environment, [.. arguments, "--config", file.Path]);
            Assert.Equal(2, await node.ExitAsync());
            return node.Error;
        }
    }

    private static EnvironmentSettings Read(params (string Name, string Value)[] variables) =>
        new(variables.ToDictionary(variable => variable.Name, variable => variable.Value));
}
