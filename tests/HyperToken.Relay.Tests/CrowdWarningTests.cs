using Akka.Event;
using Akka.TestKit.Xunit2;
using HyperToken.Overlay.Relaying;
using HyperToken.Relay.Clients;

namespace HyperToken.Relay.Tests;

public sealed class CrowdWarningTests() : TestKit("akka.test.single-expect-default = 30 s")
{
    [Fact]
    public void Only_a_relay_without_a_limit_names_the_setting_and_only_once()
    {
        var limited = new CrowdWarning(new RelaySettings { MaxLocalPresence = 2000 }, Log);
        var unlimited = new CrowdWarning(new RelaySettings(), Log);
        Sys.EventStream.Subscribe(TestActor, typeof(Warning));

        limited.Check(5000);
        unlimited.Check(1000);
        unlimited.Check(1001);
        unlimited.Check(1002);
        Log.Warning("end");

        Assert.Matches(@"^1001 clients .* hypertoken\.relay\.max-local-presence", $"{ExpectMsg<Warning>().Message}");
        Assert.Equal("end", $"{ExpectMsg<Warning>().Message}");
    }
}
