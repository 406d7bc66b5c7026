using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>A relay drains or stops, and the other one admits only so many pages a second.</summary>
public sealed class PageMoverTests
{
    private const int Crowd = 600;

    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly VirtualNetwork _network = VirtualNetwork.ForRelays();
    private readonly List<VirtualPage> _pages = [];
    private readonly RelayMachine _leaving;
    private readonly RelayMachine _staying;

    /// <summary>The whole crowd takes 15 s, which is longer than a room waits for a member.</summary>
    private TimeSpan _admissionTime = TimeSpan.FromMilliseconds(25);
    private Instant _admittedUntil;

    public PageMoverTests()
    {
        _network.TimerResolution = TimeSpan.FromMilliseconds(20);
        (_leaving, _staying) = (_network.Start(1), _network.Start(2));
        _network.RunFor(TimeSpan.FromSeconds(3));
    }

    private PageMover Mover => _leaving.Component.Mover;

    private IEnumerable<string> Departures => _pages.SelectMany(page => page.Events).Where(each => each.StartsWith("left"));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Nobody_sees_a_page_leave_when_its_relay_stops(bool canMove)
    {
        EnterCrowd(canMove);

        Stop(Hour);

        Assert.Empty(Departures);
        Assert.Equal(0, Mover.GivenUp);
        Assert.All(_pages, page => Assert.Equal((_staying, 10), (page.Relay, page.View.Size)));
    }

    [Fact]
    public void Without_the_time_for_a_pace_pages_are_seen_to_leave()
    {
        EnterCrowd(canMove: false);

        Stop(TimeSpan.Zero);

        Assert.NotEmpty(Departures);
    }

    [Fact]
    public void Pages_go_evenly_and_in_time_if_the_other_relay_is_too_slow()
    {
        _admissionTime = TimeSpan.FromMilliseconds(200);
        var movers = EnterCrowd(canMove: false);

        Dismiss(TimeSpan.FromSeconds(15));
        _network.RunFor(TimeSpan.FromSeconds(5));
        Assert.InRange(movers.Count(page => page.Relay == _leaving), Crowd * 0.45, Crowd * 0.55);

        _network.RunFor(TimeSpan.FromSeconds(5.1));
        Assert.Equal(0, _leaving.Component.Clients);
    }

    [Fact]
    public void A_stop_gives_up_when_no_page_arrives()
    {
        _admissionTime = Hour;
        EnterCrowd(canMove: true);

        Dismiss(Hour);
        _network.RunFor(NodeLifeCycle.Patience + TimeSpan.FromSeconds(0.1));

        Assert.Equal((0, Crowd), (_leaving.Component.Clients, Mover.GivenUp));
    }

    [Fact]
    public void A_relay_without_a_successor_dismisses_nobody()
    {
        var page = Enter(_leaving, "ROOM");
        _staying.LifeCycle.SetDraining(true);
        _network.RunFor(TimeSpan.FromSeconds(2));

        Assert.False(Mover.TryDismiss(page.AtRelay, Hour, _network.Now));
    }

    [Fact]
    public void A_drain_ends_when_the_pages_that_can_move_unnoticed_have_moved()
    {
        var movers = EnterCrowd(canMove: true);
        VirtualPage[] others =
            [Enter(_leaving, "OLD", canMove: false), Enter(_leaving, "FROZEN"), Enter(_leaving, "PLAIN"), Enter(_leaving, "SERVER")];
        _ = new VirtualPage(_network, _staying, new RoomJoinOptions("SERVER"), new ClientTraits { IsInProcess = true });
        _network.RunFor(TimeSpan.FromSeconds(1));
        others[1].AnnounceFreezing();
        _staying.Connect().SendToRelay("""{"type":"room:join","payload":{"roomCode":"PLAIN"}}""");
        _network.RunFor(TimeSpan.FromSeconds(1));

        _leaving.LifeCycle.SetDraining(true);
        Assert.EndsWith($"{Crowd} pages still to move", LifeCycleText.OfCopying(_leaving.LifeCycle.Report.Holdings));
        _network.RunUntil(() => _leaving.LifeCycle.HasDrainEnded);

        Assert.True(_leaving.LifeCycle.IsDrained);
        Assert.All(movers, page => Assert.Equal(_staying, page.Relay));
        Assert.All(others, page => Assert.Equal(_leaving, page.Relay));
        Assert.Equal(others.Length, _leaving.Component.Clients);
        Assert.Empty(Departures);
    }

    [Fact]
    public void An_undone_drain_moves_no_further_page()
    {
        var movers = EnterCrowd(canMove: true);
        _leaving.LifeCycle.SetDraining(true);
        _network.RunUntil(() => movers.Any(page => page.Relay == _staying));

        _leaving.LifeCycle.SetDraining(false);
        _network.RunFor(TimeSpan.FromSeconds(20));

        Assert.Equal(PageMover.MaxUnderWay, movers.Count(page => page.Relay == _staying));
    }

    /// <summary>Fills rooms of ten, and returns the six of each that are at the relay that leaves.</summary>
    private VirtualPage[] EnterCrowd(bool canMove)
    {
        foreach (var room in Enumerable.Range(0, Crowd / 6).Select(number => $"ROOM-{number}"))
        {
            for (var seat = 0; seat < 10; seat++)
                Enter(seat < 6 ? _leaving : _staying, room, canMove);
        }

        _network.RunFor(TimeSpan.FromSeconds(2));
        return [.. _pages.Where(page => page.Relay == _leaving)];
    }

    private VirtualPage Enter(RelayMachine relay, string room, bool canMove = true)
    {
        var page = new VirtualPage(_network, relay, new RoomJoinOptions(room), new ClientTraits { CanMove = canMove });
        var isDialling = false;
        page.AskedToMove = page.Dismissed = Dial;
        _pages.Add(page);
        return page;

        void Dial()
        {
            if (isDialling)
                return;

            isDialling = true;
            _admittedUntil = Instant.Max(_admittedUntil, _network.Now) + _admissionTime;
            _network.After(_admittedUntil - _network.Now, () =>
            {
                if (page.Relay is null)
                    page.Connect(_staying);
                else
                    page.MoveTo(_staying);
            });
        }
    }

    private void Dismiss(TimeSpan limit)
    {
        _leaving.LifeCycle.SetDraining(true);
        foreach (var page in _pages.Where(page => page.Relay == _leaving))
            Assert.True(Mover.TryDismiss(page.AtRelay, limit, _network.Now));
    }

    private void Stop(TimeSpan limit)
    {
        Dismiss(limit);
        _leaving.LifeCycle.Stop(limit);
        _network.RunFor(TimeSpan.FromSeconds(30));
        Assert.DoesNotContain(_leaving, _network.Relays);
    }
}
