using System.Text;
using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Relaying;
using Xunit.Abstractions;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>The traffic that forwarding saves, and how the relay chooses forwarders.</summary>
public sealed class ForwardingTests(ITestOutputHelper output)
{
    [Fact]
    [Trait("Category", "Slow")]
    public void A_relay_sends_a_thousand_pages_less_than_a_tenth_of_the_bytes()
    {
        var plain = Measure(ForwardingRole.None, hasFaults: false);

        Assert.InRange(Measure(ForwardingRole.Forward, hasFaults: false), 0, plain / 10);
        Assert.InRange(Measure(ForwardingRole.Forward, hasFaults: true), 0, plain / 10);

        long Measure(ForwardingRole offer, bool hasFaults)
        {
            var room = new ForwardingRoom();
            var visitors = room.Enter(1000, offer);
            for (var i = 0; hasFaults && i < 50; i++)
                visitors[20 * i].Fault = i % 2 == 0 ? PageFault.Stalls : PageFault.Corrupts;

            var began = room.Network.Now;
            room.Publish(1, pause: 0);
            room.Network.RunUntil(() => visitors.All(visitor => visitor.Page.PayloadsBySender.Count > 0));
            var delay = room.Network.Now - began;
            room.Publish(19);
            room.AssertComplete();
            output.WriteLine($"{offer}, faults {hasFaults}: {room.RelayBytes:N0} bytes; all had the first in {delay.TotalSeconds:F2} s");
            return room.RelayBytes;
        }
    }

    [Fact]
    public void Forwarders_that_get_a_fifth_more_than_they_can_upload_still_carry_most_of_it()
    {
        var room = new ForwardingRoom();
        room.Enter(43);

        Assert.InRange(room.Publish(200, pause: 5 * ForwardingRoom.PayloadBytes / ForwardingRoom.Upload), 1, 43 / 2);
        room.AssertComplete();
    }

    [Fact]
    public void Pages_do_only_what_they_have_offered()
    {
        var room = new ForwardingRoom();
        var (plain, receiving) = (room.Enter(5, ForwardingRole.None), room.Enter(18, ForwardingRole.Receive));
        room.Enter(5);

        Assert.InRange(room.Publish(3), 6, 6.1);
        Assert.All(plain, visitor => Assert.Equal(0, visitor.Signals));
        Assert.DoesNotContain(receiving, visitor => visitor.IsForwarder);
        room.AssertComplete();
    }

    [Theory]
    [InlineData(16, 100, false)]
    [InlineData(17, 100, true)]
    [InlineData(17, 29, false)]
    public void Forwarding_needs_a_large_room_and_a_rate_limit_with_space_for_reports(int pages, int messagesPerSecond, bool forwards)
    {
        var room = new ForwardingRoom(settings: new RelaySettings { RateLimit = (messagesPerSecond, TimeSpan.FromSeconds(1)) });
        room.Enter(pages);

        Assert.Equal(forwards, room.Forwarders.Length > 0);
    }

    [Fact]
    public void A_vacancy_goes_to_the_page_with_the_best_score()
    {
        var room = new ForwardingRoom();
        var old = room.Enter(20);
        room.Wait(600);
        var young = room.Enter(1)[0];
        var (lossy, best) = (old[^2], old[^1]);
        young.Socket.ReportStatistics(1e12);
        lossy.Socket.ReportStatistics(1_000_000, loss: 0.3);
        best.Socket.ReportStatistics(900_000);
        room.Leave(room.Root);
        room.Wait(2);

        Assert.Same(best, room.Root);
    }

    [Fact]
    public void A_slow_forwarder_is_replaced_unless_all_are_slow()
    {
        var room = new ForwardingRoom();
        var visitors = room.Enter(24);
        var slow = room.Branch;
        slow.Socket.ReportStatistics(100_000);
        room.Wait(2);
        Assert.False(slow.IsForwarder);

        Array.ForEach(visitors, visitor => visitor.Socket.ReportStatistics(100_000));
        room.Wait(120);
        Assert.Equal(1, room.Counters.ForwardersReplaced);
    }

    [Fact]
    public void A_room_that_shrinks_gives_up_roots()
    {
        var room = new ForwardingRoom();
        Array.ForEach(room.Enter(200)[30..], room.Leave);
        room.Wait(2);

        Assert.InRange(room.Publish(3), 1, 2.1);
    }

    [Fact]
    public void A_page_that_leaves_the_room_gets_what_was_said_before_and_nothing_after()
    {
        var room = new ForwardingRoom();
        room.Enter(24);
        var leaver = room.Leaf;
        room.Publish(1, pause: 0.02);
        leaver.Page.Send("""{"type":"room:leave"}"""u8.ToArray());
        room.Publish(3);

        Assert.Equal([1], leaver.Page.PayloadsBySender[room.Publisher.Page.Id]);
        Assert.DoesNotContain(leaver, room.Forwarders.SelectMany(forwarder => forwarder.Socket.Children));
    }

    [Fact]
    public void A_page_can_say_nothing_about_the_links_of_others_and_not_flood_its_own()
    {
        var room = new ForwardingRoom();
        room.Enter(24);
        var (liar, parent, foreign) = (room.Leaf, room.Branch, room.Branch.Socket.Uplink!.Id);
        (room.Root.Signals, parent.Signals) = (0, 0);
        liar.Socket.Report($"""[{foreign},"signal","x"],[{foreign},"corrupt"]""");
        room.Wait(1);
        Assert.Equal((0, 0, 0), (room.Root.Signals, parent.Signals, room.Counters.PageLinksFailed.Count));

        liar.Socket.Report(string.Join(',', Enumerable.Repeat($"""[{liar.Socket.Uplink!.Id},"signal","x"]""", 1000)));
        room.Wait(1);
        Assert.InRange(parent.Signals, 1, 256);
        Assert.Equal(1000 - parent.Signals, room.Counters.OverLimit);
    }

    [Theory]
    [InlineData("""{"type":"relay:forwarding"}""")]
    [InlineData("""{"type":"relay:forwarding","got":1e99,"events":[]}""")]
    [InlineData("""{"type":"relay:forwarding","got":1,"events":[[]]}""")]
    [InlineData("""{"type":"relay:forwarding","got":1,"events":[[1,"signal","\ud800"]]}""")]
    [InlineData("""{"type":"relay:forwarding","got":1,"events":[],"stats":{"loss":null}}""")]
    public void A_wrong_report_is_answered_with_an_error(string report)
    {
        var room = new ForwardingRoom();
        var page = room.Enter(1)[0].Page;
        page.Send(Encoding.UTF8.GetBytes(report));
        room.Wait(1);

        Assert.Equal(["failed: The relay does not understand this request."], page.Events);
        Assert.Equal(1, room.Counters.Unreadable);
    }
}
