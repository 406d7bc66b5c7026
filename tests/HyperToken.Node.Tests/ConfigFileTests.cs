using Akka.Configuration;
using HyperToken.Node.Configuration;

namespace HyperToken.Node.Tests;

public sealed class ConfigFileTests
{
    private const string Optional = "hypertoken.kademlia.k = 20\nhypertoken.kademlia.k = ${?SIZE}\n";

    [Theory]
    [InlineData(Optional, "8", "8")]
    [InlineData(Optional, null, "20")]
    [InlineData("hypertoken.kademlia.k = ${SIZE}", "8", "8")]
    [InlineData("hypertoken { kademlia { k = 20, k = ${?SIZE}, alpha = 3 } }", null, "20")]
    [InlineData("{ \"hypertoken\": { \"kademlia\": { \"k\": 20 } } }", null, "20")]
    [InlineData("{ size = 7 } ", null, null)]
    [InlineData("SIZE = 7\nhypertoken.kademlia.k = ${?SIZE}", "8", "7")]
    [InlineData("a = ${?SIZE}\nhypertoken.kademlia.k = 20\nhypertoken.kademlia.k = ${?a}", null, "20")]
    [InlineData("# k = ${SIZE} would do, too\rhypertoken.kademlia.k = 20 // \"\r", null, "20")]
    [InlineData("hypertoken.kademlia.k = \"${SIZE} # no comment\"", "8", "${SIZE} # no comment")]
    [InlineData("hypertoken.kademlia.k =\n  ${?SIZE}\nhypertoken.kademlia.alpha = 3", null, null)]
    [InlineData("hypertoken.kademlia.k = 1${?SIZE}0", "8", "180")]
    [InlineData("hypertoken.kademlia.k = 1${?SIZE}0", null, "10")]
    public void Variables_of_the_environment_should_stand_for_their_values(string hocon, string? size, string? k) =>
        Assert.Equal(k, Read(hocon, size).GetString("hypertoken.kademlia.k"));

    [Theory]
    [InlineData(null, "a|b")]
    [InlineData("\" \\ ${x} # {\n]", "a|\" \\ ${x} # {\n]|b")]
    public void A_variable_may_hold_any_text_and_be_part_of_a_list(string? value, string list) =>
        Assert.Equal(list, string.Join('|', Read("akka.list = [ a, ${?SIZE}, b ]", value).GetStringList("akka.list")));

    [Theory]
    [InlineData("strategy = naive", "strategy has no effect where it stands; it belongs at hypertoken.strategy.")]
    [InlineData(
        "hypertokens { strategy = naive }", "hypertokens.strategy has no effect where it stands; it belongs at hypertoken.strategy.")]
    [InlineData(
        "Hyper-Token.kademlia { k = 8 }", "Hyper-Token.kademlia.k has no effect where it stands; it belongs at hypertoken.kademlia.k.")]
    [InlineData("kademlia.k = 8", "kademlia.k has no effect where it stands; it belongs at hypertoken.kademlia.k.")]
    [InlineData("k = 8", "k has no effect where it stands; it belongs at hypertoken.kademlia.k.")]
    [InlineData("relay { rooms = off }", "relay.rooms has no effect where it stands; it belongs at hypertoken.relay.rooms.")]
    [InlineData("aka.loglevel = DEBUG", "aka.loglevel has no effect where it stands; it belongs at akka.loglevel.")]
    [InlineData(
        "akka.loglevel = ${LEVEL}",
        "is not HOCON: ${LEVEL} is neither in the file nor in the environment; write ${?LEVEL} if it may be missing.")]
    [InlineData("a = ${b}\nb = ${a}", "is not HOCON: a ${…} in it refers to itself.")]
    [InlineData("strategy naive", "is not HOCON: line 1 has no value; settings look like NAME = VALUE")]
    [InlineData("ws://127.0.0.1:4300/overlay", "is not HOCON: ")]
    [InlineData(
        "hypertoken {\nkademlia { k = 8 } } }\nhypertoken.links = pipe",
        "is not HOCON: line 2 closes more than was opened, so nothing after it would count.")]
    [InlineData(
        "{ hypertoken.strategy = naive }\nhypertoken.links = pipe",
        "is not HOCON: line 1 closes more than was opened, so nothing after it would count.")]
    [InlineData("include \"other.conf\"", "is not HOCON: it includes another file, which is not supported.")]
    public void A_file_that_does_not_do_what_it_says_should_be_refused_with_the_remedy(string hocon, string said) =>
        Assert.Contains(said, Assert.Throws<UsageException>(() => Read(hocon)).Message);

    [Theory]
    [InlineData("k = 8\nhypertoken.kademlia.k = ${k}")]
    [InlineData("kademlia { k = 8 }\nhypertoken.kademlia = ${kademlia}")]
    [InlineData("my-dispatcher { type = Dispatcher }\nakka.loglevel = INFO")]
    [InlineData("petabridge.cmd.port = 9110\nrelay { url = \"x\" }\nLogging { LogLevel { Default = x } }")]
    [InlineData("{ hypertoken.strategy = naive } # all\n")]
    [InlineData("akka.loglevel = INFO }\n")]
    public void Foreign_settings_and_values_that_the_file_references_should_be_accepted(string hocon) => Assert.False(Read(hocon).IsEmpty);

    [Fact]
    public void The_settings_of_Akka_and_our_own_should_have_no_mistake()
    {
        var files = new[] { typeof(Config).Assembly, typeof(global::Akka.Remote.RemoteSettings).Assembly, typeof(HyperTokenPeer).Assembly }
            .SelectMany(assembly => assembly.GetManifestResourceNames()
            .Where(name => name.EndsWith(".conf", StringComparison.Ordinal))
            .Select(assembly.GetManifestResourceStream))
            .ToList();

        Assert.NotEmpty(files);
        Assert.All(files, file => Assert.Null(new HoconSyntax(new StreamReader(file!).ReadToEnd().ReplaceLineEndings("\n")).FirstMistake));
    }

    [Fact]
    public void Akka_should_get_only_numbers_that_it_can_read()
    {
        using var file = new TemporaryFile("""
            akka.cluster.gossip-interval = 1 min
            akka.remote.dot-netty.tcp.maximum-frame-size = 4mb
            akka.actor.creation-timeout = null
            hypertoken.dispatcher { throughput = }
            """);
        using var warnings = new CapturedText();
        var config = ConfigFile.Read(file.Path, _ => null, warnings).WithFallback(ConfigurationFactory.Default());

        Assert.Equal(TimeSpan.FromMinutes(1), config.GetTimeSpan("akka.cluster.gossip-interval"));
        Assert.Equal(4_000_000, config.GetByteSize("akka.remote.dot-netty.tcp.maximum-frame-size"));
        Assert.Equal(TimeSpan.FromSeconds(20), config.GetTimeSpan("akka.actor.creation-timeout"));
        Assert.Contains("hypertoken.dispatcher.throughput has no value", warnings.ToString());
    }

    private static Config Read(string hocon, string? size = null)
    {
        using var file = new TemporaryFile(hocon);
        using var warnings = new CapturedText();
        var config = ConfigFile.Read(file.Path, name => name == "SIZE" ? size : null, warnings);
        Assert.Empty(warnings.ToString());
        return config;
    }
}
