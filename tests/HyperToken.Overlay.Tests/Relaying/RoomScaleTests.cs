using HyperToken.Overlay.Tests.Support;
using Xunit.Abstractions;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>More relays carry more rooms of four.</summary>
public sealed class RoomScaleTests(ITestOutputHelper output)
{
    [Theory]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    [InlineData(true, 0.5)]
    [InlineData(false, 0.75)]
    public void Each_of_nine_relays_holds_and_receives_only_a_part_of_what_each_of_three_does(bool sharesRelay, double part)
    {
        var (three, nine) = (Play(relayCount: 3, rooms: 1500, sharesRelay), Play(relayCount: 9, rooms: 1500, sharesRelay));

        Assert.InRange(nine.Max(load => load.Rooms), 1, part * three.Average(load => load.Rooms));
        Assert.InRange(nine.Max(load => load.Copies), 1, part * three.Average(load => load.Copies));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void Among_100_relays_a_broadcast_costs_at_most_seven_copies_and_no_relay_has_twice_its_share()
    {
        var pages = int.Parse(Environment.GetEnvironmentVariable("HYPERTOKEN_ROOM_PAGES") ?? "4000");

        var loads = Play(relayCount: 100, rooms: pages / 4, sharesRelay: false);

        Assert.InRange(loads.Sum(load => load.Copies), pages, 7 * pages);
        Assert.InRange(loads.Max(load => load.Rooms), 1, 2 * loads.Average(load => load.Rooms));
        Assert.InRange(loads.Max(load => load.Copies), 1, 2 * loads.Average(load => load.Copies));
    }

    /// <summary>Every page broadcasts once.</summary>
    private (int Rooms, int Copies)[] Play(int relayCount, int rooms, bool sharesRelay)
    {
        var network = VirtualNetwork.ForRelays();
        network.TimerResolution = TimeSpan.FromMilliseconds(20);
        var relays = Enumerable.Range(0, relayCount).Select(index => network.Start((ulong)index)).ToArray();
        var pages = new List<VirtualPage>();
        network.RunFor(TimeSpan.FromSeconds(3));
        for (var room = 0; room < rooms; room++)
        {
            for (var seat = 0; seat < 4; seat++)
                pages.Add(new(network, relays[sharesRelay ? room % relayCount : network.Random.Next(relayCount)], new($"{room}")));

            network.RunFor(TimeSpan.FromSeconds(2) / rooms);
        }

        network.RunFor(TimeSpan.FromSeconds(2));
        var entering = relays.Average(relay => relay.ReceivedBytes);
        pages.ForEach(page => page.Broadcast());
        network.RunFor(TimeSpan.FromSeconds(1));

        Assert.All(pages, page => Assert.Equal([1, 1, 1], page.PayloadsBySender.Values.SelectMany(payloads => payloads)));
        var loads = Array.ConvertAll(relays, relay => (Rooms: relay.Component.Rooms.All.Count, Copies: relay.ReceivedCopies));
        output.WriteLine($"Each of {relayCount} relays: {loads.Average(load => load.Rooms):F0} rooms (most: {loads.Max().Rooms}), "
            + $"{loads.Average(load => load.Copies):F0} copies (most: {loads.Max(load => load.Copies)}) "
            + $"in {relays.Average(relay => relay.ReceivedBytes) - entering:F0} bytes, after {entering:F0} bytes for entering");
        return loads;
    }
}
