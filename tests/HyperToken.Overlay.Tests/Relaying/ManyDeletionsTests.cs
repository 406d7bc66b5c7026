using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>More keys are deleted than a room remembers, while a member has no connection.</summary>
public sealed class ManyDeletionsTests
{
    private const int Keys = RoomState.MaxTombstones + 600;

    private readonly VirtualNetwork _network = VirtualNetwork.ForRelays();
    private readonly RelayMachine _relay;
    private readonly VirtualPage _steady;
    private readonly VirtualPage _away;

    public ManyDeletionsTests()
    {
        _relay = _network.Start(0);
        _steady = new VirtualPage(_network, _relay, new RoomJoinOptions("ROOM"));
        _away = new VirtualPage(_network, _relay, new RoomJoinOptions("ROOM"));
        Run();
        WriteAll(_steady, "1");
        _steady.Write("stays", "1");
        Run();
        _away.Break(isNoticed: true);
    }

    [Fact]
    public void A_member_that_returns_should_restore_no_key_and_keep_its_own_write()
    {
        _away.Write("note", "7");
        Run();
        WriteAll(_steady, "");
        Run();

        _away.Connect(_relay);
        Run();

        Assert.All([_away.State, _steady.State, _relay.StateOf("ROOM")], state => Assert.Equal("note=7 stays=1", state));
    }

    [Fact]
    public void All_deletions_of_a_member_without_a_connection_should_arrive()
    {
        WriteAll(_away, "");

        _away.Connect(_relay);
        Run();

        Assert.All([_away.State, _steady.State, _relay.StateOf("ROOM")], state => Assert.Equal("stays=1", state));
    }

    private static void WriteAll(VirtualPage page, string value)
    {
        for (var key = 0; key < Keys; key++)
            page.Write($"key{key}", value);
    }

    private void Run() => _network.RunFor(TimeSpan.FromSeconds(5));
}
