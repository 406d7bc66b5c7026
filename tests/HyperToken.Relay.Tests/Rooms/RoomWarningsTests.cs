using Akka.Event;
using Akka.TestKit.Xunit2;
using HyperToken.Common;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Relaying;
using HyperToken.Relay.Rooms;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Tests.Rooms;

public sealed class RoomWarningsTests() : TestKit("akka.test.single-expect-default = 30 s")
{
    [Fact]
    public void Outdated_relays_cause_one_warning_that_says_what_to_do()
    {
        var relay = new RelayComponent(default, new RelaySettings(), () => 1);
        var log = new LimitLog(Log);
        PeerId[] outdated = [PeerId.FromPrefix(1UL << 60), PeerId.FromPrefix(2UL << 60)];
        Sys.EventStream.Subscribe(TestActor, typeof(Warning));

        foreach (var id in outdated)
        {
            relay.Outdated.LastIgnored = id;
            RoomWarnings.Check(relay, log);
        }

        log.WarnOf("end", "The end.");

        Assert.Equal(
            $"The relay {outdated[0].ShortId} is too old, so this one ignores it and its clients. "
                + "Update it to 0.2.0-alpha.0.1566, commit 9c241c00, first; see docs/recipes/update.md.",
            NextWarning());
        Assert.Equal("The end.", NextWarning());
        Assert.Null(relay.Outdated.LastIgnored);
    }

    private string? NextWarning() => ExpectMsg<Warning>().Message.ToString();
}
