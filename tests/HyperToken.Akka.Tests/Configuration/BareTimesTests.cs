using Akka.Configuration;
using HyperToken.Configuration;

namespace HyperToken.Tests.Configuration;

public sealed class BareTimesTests() : LiveTestKit("hypertoken.log.confirm-timeout = 3600")
{
    [Fact]
    public Task Peers_should_warn_once_of_a_time_without_a_unit() =>
        EventFilter.Warning(contains: "confirm-timeout is 3600 without a unit, and is read as 3.6 s").ExpectOneAsync(async () =>
        {
            await Sys.HyperToken().StartPeerAsync();
            await Sys.HyperToken().StartPeerAsync();
        });

    [Fact]
    public Task A_peer_should_warn_of_its_own_settings() =>
        EventFilter.Warning(contains: "grace-period is 90 without a unit").ExpectOneAsync(
            () => Sys.HyperToken().StartPeerAsync(new PeerOptions { Settings = SettingsOf("supernode.grace-period = 90") }));

    [Fact]
    public void A_warning_should_not_make_equal_settings_differ() =>
        Assert.Equal(SettingsOf("log.confirm-timeout = 3600 ms"), SettingsOf("log.confirm-timeout = 3600"));

    private static HyperTokenSettings SettingsOf(string setting) =>
        HyperTokenSettings.Create(ConfigurationFactory.ParseString($"hypertoken.{setting}"));
}
