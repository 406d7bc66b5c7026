using System.Text;
using HyperToken.Node.Configuration;

namespace HyperToken.Node.Tests;

/// <summary>Settings, scenarios and secrets as people write and save them.</summary>
public sealed class SavedFileTests
{
    [Theory]
    [InlineData("hypertoken {\n  kademlia.query-timeout =\n}", "query-timeout is missing; allowed: a duration")]
    [InlineData("hypertoken.kademlia.query-timeout = null", "query-timeout is missing; allowed: a duration")]
    [InlineData("hypertoken.kademlia.query-timeout =", "query-timeout is missing; allowed: a duration")]
    [InlineData("hypertoken.kademlia.query-timeout = NaN", "query-timeout is 'NaN'; allowed: a duration")]
    [InlineData("hypertoken.kademlia {\n  query-timeout =\n  k = 8\n}", "line 2 has no value")]
    [InlineData("hypertoken {\n  strategy auto\n  links = pipe\n}", "line 2 has no value")]
    [InlineData("hypertoken:\n  strategy: auto", "line 1 has no value")]
    [InlineData("# ours\n[hypertoken]\nstrategy = auto", "line 2 begins a section with [")]
    [InlineData("\nhypertoken.relay.allowed-origins = [https://a.example]", "line 2 has a value with ':' or '='; put it in double quotes")]
    [InlineData("\n\nhypertoken.network-secret = 0123456789abcdef!", "line 3 has a '!'")]
    [InlineData("\nhypertoken.claims.file = \"C:\\data\"", "line 2 has a backslash")]
    [InlineData("\nhypertoken.strategy = \"auto\nhypertoken.links = pipe", "line 2 opens a double quote")]
    [InlineData("a = \"\"\"\n[x]\n\"\"\"\nb = 1,,\nc = 2", "line 4 ")]
    [InlineData("hypertoken {\n  allowed-peers = [a\n}", "line 2 opens a list")]
    [InlineData("hypertoken.relay.allowed-origins = [\n*]", "line 2 has a '*'")]
    [InlineData("hypertoken.kademlia = off", "hypertoken.kademlia is no section")]
    [InlineData("hypertoken = auto", "hypertoken is no section")]
    public async Task A_mistake_in_settings_should_be_named(string hocon, string said)
    {
        using var file = new TemporaryFile(hocon);
        Assert.Contains(said, await Verb.RefusalOfAsync([.. Find, "--config", file.Path]));
    }

    [Theory]
    [InlineData("latin1", "Müller", "it is not UTF-8")]
    [InlineData("utf-16", "Miller", "it contains zero bytes")]
    [InlineData("utf-16BE", "Miller", "it contains zero bytes")]
    public async Task A_file_in_another_encoding_should_be_refused(string encoding, string name, string said)
    {
        using var file = Saved($"{{ \"case\": \"{name}\" }}", encoding);

        Assert.Contains(said, await Verb.RefusalOfAsync([.. Find, "--config", file.Path]));
        Assert.Contains(said, await Verb.RefusalOfAsync([.. Find, "--secret-file", file.Path]));
        Assert.Contains(said, await Verb.RefusalOfAsync("simulate", "--scenario", file.Path));
        Assert.Contains(said, Assert.Throws<UsageException>(() => ConfigFile.CheckForReload(file.Path)).Message);
    }

    [Fact]
    public async Task A_byte_order_mark_should_not_let_invalid_UTF_8_pass()
    {
        using var file = new TemporaryFile("");
        File.WriteAllBytes(file.Path, [.. Encoding.UTF8.Preamble, .. Encoding.Latin1.GetBytes("our.name = Müller")]);

        Assert.Contains("it is not UTF-8", await Verb.RefusalOfAsync([.. Find, "--config", file.Path]));
    }

    [Theory]
    [InlineData("s3cret", "it has only 6 characters")]
    [InlineData("1\n2\n3\n4\n5\n6\n7\n8\ns3cret-0123456789abcdef", "it has more than ")]
    [InlineData("s3cret 0123456789abcdef", "character 7 is not allowed")]
    public async Task A_bad_secret_should_be_refused_by_its_file_without_showing_it(string secret, string said)
    {
        using var file = new TemporaryFile(secret);
        foreach (var option in (string[])["--secret-file", "--client-token-file", "--turn-secret-file", "--admin-token-file"])
        {
            var refusal = await Verb.RefusalOfAsync("relay", "--listen", "127.0.0.1:0", "--admin", "127.0.0.1:0", option, file.Path);

            Assert.Contains($"{option} {file.Path} is not a good secret: {said}", refusal);
            Assert.DoesNotContain("s3cret", refusal);
        }
    }

    [Theory]
    [InlineData("{ \"case\": \"für\", \"loss\": NaN }", "on: 'NaN }'")]
    [InlineData("", "on: something is missing there")]
    public async Task Invalid_json_in_a_scenario_should_be_shown(string json, string said)
    {
        using var file = new TemporaryFile(json);
        Assert.EndsWith(said, await Verb.RefusalOfAsync("simulate", "--scenario", file.Path));
    }

    /// <summary>A command that reads settings, and ends by itself if it accepts them.</summary>
    private static string[] Find => ["find", "coin17", "--join", $"127.0.0.1:{Ports.Free()}"];

    private static TemporaryFile Saved(string text, string encoding)
    {
        var file = new TemporaryFile("");
        File.WriteAllBytes(file.Path, Encoding.GetEncoding(encoding).GetBytes(text));
        return file;
    }
}
