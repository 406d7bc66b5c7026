using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>If a member has seen another leave, the other sees it join too.</summary>
public sealed class ReunionTests
{
    private readonly VirtualNetwork _network = VirtualNetwork.ForRelays();
    private readonly RelayMachine _relay;
    private readonly VirtualPage _ann;
    private readonly VirtualPage _ben;

    public ReunionTests()
    {
        _relay = _network.Start(0);
        _ann = Enter();
        _ben = Enter();
        Run(1);
        _ann.Events.Clear();
        _ben.Events.Clear();
    }

    [Fact]
    public void Members_that_return_one_after_the_other_to_a_restarted_relay_should_meet_again()
    {
        _network.Kill(_relay);
        _ann.Break();
        _ben.Break();
        var restarted = _network.Start(0, incarnation: 2);
        _ann.Connect(restarted);
        Run(20);

        _ben.Connect(restarted);
        Run(1);

        AssertEachHasMetTheOtherOnce();
    }

    [Fact]
    public void A_member_that_was_away_for_long_should_see_the_other_join_again()
    {
        _ben.Break(isNoticed: true);
        Run(20);

        _ben.Connect(_relay);
        Run(1);

        AssertEachHasMetTheOtherOnce();
    }

    private void AssertEachHasMetTheOtherOnce()
    {
        Assert.Equal([$"left {_ben.Id}", $"joined {_ben.Id}"], _ann.Events);
        Assert.Equal([$"left {_ann.Id}", $"joined {_ann.Id}"], _ben.Events);
        Assert.Equal([_ben.Id], _ann.Introduced);
        Assert.Equal([_ann.Id], _ben.Introduced);
    }

    private VirtualPage Enter() => new(_network, _relay, new RoomJoinOptions("ROOM")) { IntroducesItself = true };

    private void Run(int seconds) => _network.RunFor(TimeSpan.FromSeconds(seconds));
}
