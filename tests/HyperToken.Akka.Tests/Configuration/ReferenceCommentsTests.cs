using System.Text.RegularExpressions;
using Akka.Configuration;
using HyperToken.Configuration;
using HyperToken.Messaging.Log;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;

namespace HyperToken.Tests.Configuration;

/// <summary>Where <c>reference.conf</c> says <c>default</c>, only a comment tells the value, and the code has to agree with it.</summary>
public sealed class ReferenceCommentsTests
{
    private static readonly ILookup<bool, (string Comment, string[] Keys)> ByPreset =
        ReadDefaults().ToLookup(group => group.Comment.Contains("quick:", StringComparison.Ordinal));

    [Theory]
    [InlineData("standard")]
    [InlineData("quick")]
    public void Setting_the_values_that_a_comment_names_for_a_preset_should_change_nothing(string preset)
    {
        Assert.NotEmpty(ByPreset[true]);
        Assert.All(ByPreset[true], group =>
        {
            var values = Regex.Match(group.Comment, $@"{preset}(?: and quick)?: (.+?)(?:\. |, quick)").Groups[1].Value.Split(", ");
            Assert.Equal(group.Keys.Length, values.Length);

            var named = string.Join('\n', group.Keys.Zip(values, (key, value) => $"{key} = {value}"));
            Assert.Equal(
                ValuesOf($"hypertoken.supernode.preset = {preset}"),
                ValuesOf($"hypertoken.supernode {{ preset = {preset}\n{named}\n}}"));
        });
    }

    [Fact]
    public void The_comments_of_all_other_defaults_should_name_the_values_of_the_code()
    {
        var settings = Create("");
        var publish = settings.Publish;
        var expected = new Dictionary<string, string>
        {
            ["max-unacknowledged"] = $"By default {publish.MaxUnacknowledged}, and {publish.ForCluster(1, 1).MaxUnacknowledged} in",
            ["drain-timeout"] = $"Without a host it is {settings.Log.DrainTimeout.TotalSeconds} s",
            ["extra-copies"] = $"The default is {ExtraCopies.FanOutUnderLoss} while",
            ["plan"] = $"(?i)for kademlia it is {StrategyPlans.DefaultPlan(RoutingStrategy.Kademlia)}",
            ["max-bytes"] =
                $"is {ClaimSettings.MaxBytesInFile >> 30} GiB with a file. Without one it is {new ClaimSettings().MaxBytes >> 20} MiB",
            ["max-unconfirmed"] = $@"up to {settings.Log.SubscriberWindow} unconfirmed .* a group up to {DeliveryWindow.MaxOpen}\.",
        };

        Assert.Equal(expected.Keys.Order(), ByPreset[false].SelectMany(group => group.Keys).Order());
        Assert.All(ByPreset[false], group => Assert.Matches(expected[group.Keys[0]], group.Comment));
    }

    /// <summary>Leaves out whether a value was set, which decides only whether the peer adapts it.</summary>
    private static SupernodeSettings ValuesOf(string hocon)
    {
        var settings = Create(hocon).Peer.Supernode;
        return settings with
        {
            Bandwidth = settings.Bandwidth,
            HeartbeatInterval = settings.HeartbeatInterval,
            AnnouncementWait = settings.AnnouncementWait,
            SupernodesPerLeaf = settings.SupernodesPerLeaf,
        };
    }

    private static HyperTokenSettings Create(string hocon) => HyperTokenSettings.Create(ConfigurationFactory.ParseString(hocon));

    /// <summary>Returns each group of keys that say <c>default</c>, with the comment above it in one line.</summary>
    private static IEnumerable<(string Comment, string[] Keys)> ReadDefaults()
    {
        using var file = new StreamReader(typeof(HyperTokenSettings).Assembly.GetManifestResourceStream("HyperToken.reference.conf")!);
        return Regex.Matches(file.ReadToEnd().ReplaceLineEndings("\n"), @"(?m)^(?: *#(.*)\n)*(?: *(\S+) = default\n)+")
            .Select(match => (string.Concat(match.Groups[1].Captures), match.Groups[2].Captures.Select(key => key.Value).ToArray()));
    }
}
