using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Tests.Relaying;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.LifeCycle;

/// <summary>Drains of relays that fail or are undone. <see cref="RoomDeploymentTests"/> covers those that succeed.</summary>
public sealed class RoomLifeCycleTests
{
    private const int Rooms = 12;

    private readonly VirtualNetwork _network = VirtualNetwork.ForRelays();
    private ulong _started;

    [Fact]
    public void A_drain_should_fail_while_the_other_disk_is_full_and_succeed_afterwards()
    {
        var old = StartWithRooms();
        var next = Start(new VirtualFolder { IsFull = true });
        Assert.False(Drain(old));
        Assert.StartsWith("copying 12 rooms has made no progress", old.LifeCycle.Report.Failure, StringComparison.Ordinal);

        next.Folder!.IsFull = false;

        Assert.True(Drain(old));
        Assert.Equal(Rooms, next.Folder.Files.Count);
    }

    [Fact]
    public void A_drain_should_fail_if_the_rooms_would_be_only_in_memory()
    {
        var old = StartWithRooms();
        Start(folder: null);

        Assert.False(Drain(old));
        Assert.Equal("the nodes that stay would keep its rooms only in memory", old.LifeCycle.Report.Failure);
    }

    [Fact]
    public void Relays_that_all_drain_should_not_take_each_other_for_successors()
    {
        RelayMachine[] all = [StartWithRooms(), Start(new VirtualFolder())];

        Array.ForEach(all, relay => relay.LifeCycle.SetDraining(true));
        Run(3);

        Assert.All(all, relay => Assert.Equal("no other node stays that could take 12 rooms", relay.LifeCycle.Report.Failure));
    }

    [Fact]
    public void A_relay_should_get_the_rooms_that_it_has_missed_when_its_drain_is_undone()
    {
        var drained = Start(new VirtualFolder());
        Start(new VirtualFolder());
        Assert.True(Drain(drained));
        var other = StartWithRooms();
        Assert.Empty(drained.Folder!.Files);

        drained.LifeCycle.SetDraining(false);
        Run(6);

        Assert.Equal(Rooms, drained.Folder.Files.Count);
        Assert.Null(other.LifeCycle.Report.StopHazard);
    }

    [Fact]
    public void The_last_relay_should_say_that_it_has_the_last_copies()
    {
        var relay = StartWithRooms();
        relay.Component.RemovedUsers.TryRemove("mallory", TimeSpan.FromHours(1), new RelayTurn(_network.Now, relay));
        Assert.Equal("has the last copies of 12 rooms and 1 removed user", relay.LifeCycle.Report.StopHazard);

        relay.LifeCycle.Stop(TimeSpan.FromMinutes(1));
        Run(5);

        Assert.Equal([StopNoticeSeverity.Info, StopNoticeSeverity.Info], relay.LifeCycle.StopNotices.Select(notice => notice.Severity));
    }

    private RelayMachine Start(VirtualFolder? folder)
    {
        var relay = _network.Start(_started++, folder: folder);
        relay.Start();
        Run(6);
        return relay;
    }

    private RelayMachine StartWithRooms()
    {
        var relay = Start(new VirtualFolder());
        _network.RunFor(UnmetRelays.FoundingTime);
        var pages = Enumerable.Range(0, Rooms)
            .Select(room => new VirtualPage(_network, relay, new($"ROOM-{room}") { StateRetention = TimeSpan.FromHours(1) }))
            .ToList();
        Run(2);
        pages.ForEach(page => page.Write("score", "41"));
        Run(1);
        pages.ForEach(page => page.Leave());
        Run(7);
        return relay;
    }

    private bool Drain(RelayMachine relay)
    {
        relay.LifeCycle.SetDraining(true);
        _network.RunUntil(() => relay.LifeCycle.HasDrainEnded);
        return relay.LifeCycle.IsDrained;
    }

    private void Run(int seconds) => _network.RunFor(TimeSpan.FromSeconds(seconds));
}
