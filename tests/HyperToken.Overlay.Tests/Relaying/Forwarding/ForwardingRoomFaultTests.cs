using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Pages that fail or lie cost time and the relay's bandwidth, never a message.</summary>
public sealed class ForwardingRoomFaultTests
{
    [Theory]
    [InlineData(PageFault.Stalls, PageFault.None)]
    [InlineData(PageFault.None, PageFault.Stalls)]
    [InlineData(PageFault.Corrupts, PageFault.None)]
    [InlineData(PageFault.None, PageFault.Corrupts)]
    [InlineData(PageFault.Stalls, PageFault.Stalls)]
    [InlineData(PageFault.Stalls, PageFault.Corrupts)]
    public void The_faulty_forwarders_are_replaced_whatever_they_report_and_no_others(PageFault ofRoot, PageFault ofBranch)
    {
        var room = new ForwardingRoom();
        room.Enter(24);
        (room.Root.Fault, room.Branch.Fault) = (ofRoot, ofBranch);
        var faulty = room.Visitors.FindAll(visitor => visitor.Fault != PageFault.None);
        faulty.ForEach(visitor => visitor.Socket.ReportStatistics(1e300, loss: -5));
        room.Publish(12);

        Assert.Empty(room.Forwarders.Intersect(faulty));
        Assert.Equal(faulty.Count, room.Counters.ForwardersReplaced);
        Assert.InRange(room.Publish(3), 1, 1.1);
        room.AssertComplete();
    }

    [Fact]
    public void A_forwarder_that_nobody_can_reach_is_replaced()
    {
        var room = new ForwardingRoom();
        var oldest = room.Enter(1)[0];
        oldest.Fault = PageFault.Unreachable;
        room.Enter(23);
        Assert.Same(oldest, room.Root);
        room.Publish(20);

        Assert.False(oldest.IsForwarder);
        Assert.Equal([PageLinkFailure.Unreachable], room.Counters.PageLinksFailed.Keys);
        Assert.InRange(room.Publish(3), 2, 2.1);
    }

    [Fact]
    public void A_root_that_stalls_is_replaced_although_its_children_have_lost_other_roots_before()
    {
        var room = new ForwardingRoom();
        room.Enter(20);
        for (var replaced = 1; replaced <= 3; replaced++)
        {
            room.Root.Fault = PageFault.Stalls;
            room.Publish(1, pause: 30);
            Assert.Equal(replaced, room.Counters.ForwardersReplaced);
        }

        room.AssertComplete();
    }

    [Fact]
    public void A_forwarder_that_only_one_child_can_reach_is_replaced()
    {
        var room = new ForwardingRoom();
        room.Enter(20);
        var behindNat = room.Branch;
        var others = behindNat.Socket.Children.Skip(1).ToArray();
        Array.ForEach(others, room.Leave);
        behindNat.Fault = PageFault.Unreachable;
        room.Enter(others.Length);
        room.Wait(60);

        Assert.False(behindNat.IsForwarder);
        Assert.InRange(room.Publish(3), 2, 2.1);
    }

    [Theory]
    [InlineData(PageFault.Accuses)]
    [InlineData(PageFault.NeverConfirms)]
    public void One_liar_removes_no_forwarder(PageFault lie)
    {
        var room = new ForwardingRoom();
        room.Enter(24);
        room.Leaf.Fault = lie;

        Assert.InRange(room.Publish(120, pause: 5), 1, 2.1);
        Assert.Equal(0, room.Counters.ForwardersReplaced);
        Assert.InRange(room.Counters.PageLinksFailed.Values.Sum(), 2, 12);
        room.AssertComplete();
    }

    [Fact]
    public void A_forwarder_that_confirms_what_it_lacks_harms_only_itself()
    {
        var room = new ForwardingRoom();
        room.Enter(24);
        var liar = room.Branch;
        room.Root.Fault = PageFault.Stalls;
        room.Publish(1);
        liar.Page.Send("""{"type":"relay:forwarding","got":999999,"events":[]}"""u8.ToArray());
        room.Publish(10);

        Assert.Empty(liar.Page.PayloadsBySender);
        room.Visitors.Remove(liar);
        room.AssertComplete();
    }

    [Fact]
    public void Pages_behind_a_stalled_forwarder_stay_within_the_history_in_case_their_relay_dies()
    {
        var room = new ForwardingRoom(relays: 2);
        var visitors = room.Enter(24);
        room.Root.Fault = PageFault.Stalls;
        room.Publish(40, pause: 0.04);
        room.Network.Kill(room.Relays[0]);
        foreach (var visitor in visitors)
        {
            visitor.Page.Break();
            visitor.Page.Connect(room.Relays[1]);
        }

        room.AssertComplete();
    }

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(RoomFaultTests.Seeds), MemberType = typeof(RoomFaultTests))]
    public void Random_faults_lose_nothing_and_bad_forwarders_do_not_last(int seed)
    {
        var room = new ForwardingRoom((ulong)seed, relays: 2);
        var random = room.Network.Random;
        foreach (var relay in room.Relays)
        {
            room.Enter(20 + random.Next(20), relay: relay, wantsList: seed % 3 == 0);
            room.Enter(random.Next(6), (ForwardingRole)random.Next(3), relay, wantsList: seed % 2 == 0);
        }

        var deathAt = random.Next(200);
        for (var step = 0; step < 150; step++)
        {
            if (step == deathAt)
                KillRelay(room);

            Step(room);
            room.Wait(random.Next(2) * random.Next(800) / 1000.0);
        }

        room.AssertComplete();
        for (var round = 0; room.Forwarders.Any(visitor => visitor.Fault is PageFault.Stalls or PageFault.Corrupts); round++)
        {
            Assert.InRange(round, 0, 30);
            room.Publish(1, pause: 10);
        }

        room.Wait(20);
        Assert.InRange(room.Publish(1), 1, room.Visitors.Count * 2 / 3);
        room.AssertComplete();
    }

    private static void Step(ForwardingRoom room)
    {
        var random = room.Network.Random;
        var some = random.Next(2) == 0 && room.Forwarders is [_, ..] forwarders ? forwarders : [.. room.Visitors];
        var visitor = some[random.Next(some.Length)];
        if (!visitor.Page.Client.IsInRoom || visitor == room.Publisher)
            return;

        switch (random.Next(100))
        {
            case < 80:
                visitor.Page.Broadcast(random.Next(2) * (17_000 + random.Next(20_000)));
                break;
            case < 87:
                visitor.Fault = (PageFault)random.Next(Enum.GetValues<PageFault>().Length);
                break;
            case < 92:
                visitor.Socket.ReportStatistics(Math.Pow(10, random.Next(12)), loss: random.Next(3) - 1);
                break;
            case < 96:
                room.Leave(visitor);
                break;
            default:
                Reconnect(room, visitor.Page, isNoticed: random.Next(2) == 0);
                break;
        }
    }

    private static void KillRelay(ForwardingRoom room)
    {
        room.Network.Kill(room.Relays[0]);
        foreach (var visitor in room.Visitors.Where(visitor => visitor.Page.Relay == room.Relays[0]))
            Reconnect(room, visitor.Page, isNoticed: false);
    }

    private static void Reconnect(ForwardingRoom room, VirtualPage page, bool isNoticed)
    {
        page.Break(isNoticed);
        room.Network.After(TimeSpan.FromMilliseconds(room.Network.Random.Next(1500)), () => page.Connect(room.Network.Relays.First()));
    }
}
