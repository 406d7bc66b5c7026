using System.Net;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Reachability;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Reachability;

public sealed class WitnessTests
{
    private static readonly DialBackFrame Request = new(7, "ws://192.168.1.2:4100/overlay");

    private readonly RecordingOutput _output = new();
    private readonly PeerCounters _counters = new();

    [Theory]
    [InlineData("203.0.113.1", "203.0.113.1", nameof(DialBackAction.Connect))]
    [InlineData("10.0.0.2", "10.0.0.2", nameof(DialBackAction.Connect))]
    [InlineData("203.0.113.1", "198.51.100.1", nameof(DialBackAction.Decline))]
    [InlineData("10.0.0.2", "198.51.100.1", nameof(DialBackAction.Decline))]
    [InlineData("2001:db8::1", "2001:db8::2", nameof(DialBackAction.Decline))]
    [InlineData("203.0.113.1", "192.168.1.2", nameof(DialBackAction.ReportUnreachable))]
    [InlineData("203.0.113.1", "fd00::1", nameof(DialBackAction.ReportUnreachable))]
    [InlineData("10.0.0.2", "127.0.0.1", nameof(DialBackAction.ReportUnreachable))]
    [InlineData("10.0.0.2", "169.254.1.1", nameof(DialBackAction.Decline))]
    [InlineData("10.0.0.2", "0.0.0.0", nameof(DialBackAction.Decline))]
    [InlineData("127.0.0.1", "127.0.0.1", nameof(DialBackAction.Decline))]
    [InlineData("10.0.0.2", "192.168.1.2", nameof(DialBackAction.Handshake))]
    [InlineData("127.0.0.1", "192.168.1.2", nameof(DialBackAction.Handshake))]
    public void A_witness_should_dial_no_third_party_on_the_internet_and_no_inside_address_for_an_outsider(
        string source, string claimed, string action)
    {
        var from = IPAddress.Parse(source);

        Assert.Equal(action, DialBackPolicy.For(from, IPAddress.Parse(claimed), IPAddress.IsLoopback(from)).ToString());
    }

    [Fact]
    public void A_neighbour_should_have_one_dial_at_a_time()
    {
        var witness = new Witness(isEnabled: true, _counters);
        var turn = LinkedTo(1);

        witness.OnFrame(Ids.Peer(0), Request, turn);
        witness.OnFrame(Ids.Peer(0), Request, turn);
        witness.OnSignal(new DialBackEnded(Assert.Single(_output.Take<DialBackWanted>()), DialBackOutcome.Reached), turn);

        Assert.Equal([DialBackOutcome.Declined, DialBackOutcome.Reached], Outcomes());
    }

    [Theory]
    [InlineData(true, 64)]
    [InlineData(false, 0)]
    public void A_flood_should_be_declined_and_counted(bool isEnabled, int dials)
    {
        var witness = new Witness(isEnabled, _counters);
        var turn = LinkedTo(100);

        foreach (var asker in Ids.Peers(100))
            witness.OnFrame(asker, Request, turn);

        Assert.Equal(dials, _output.Take<DialBackWanted>().Count);
        Assert.Equal(Enumerable.Repeat(DialBackOutcome.Declined, 100 - dials), Outcomes());
        Assert.Equal(100 - dials, _counters.DialBacksDeclined);
    }

    [Theory]
    [InlineData(1, nameof(DialBackOutcome.Unreachable))]
    [InlineData(5, nameof(DialBackOutcome.Declined))]
    public void A_time_out_should_count_only_if_the_timers_of_the_witness_ran_on_time(int secondsBetweenTurns, string outcome)
    {
        var witness = new Witness(isEnabled: true, _counters);
        var turn = LinkedTo(1);
        witness.OnFrame(Ids.Peer(0), Request, turn);

        for (var second = secondsBetweenTurns; second <= 5; second += secondsBetweenTurns)
            witness.Advance(turn = new Turn(turn.Neighbours, Instant.Zero + TimeSpan.FromSeconds(second), _output));

        witness.OnSignal(new DialBackEnded(Assert.Single(_output.Take<DialBackWanted>()), DialBackOutcome.Unreachable), turn);

        Assert.Equal(outcome, Assert.Single(Outcomes()).ToString());
    }

    private Turn LinkedTo(int count)
    {
        var turn = Turns.Of(Instant.Zero, _output);
        Array.ForEach(Ids.Peers(count), turn.Neighbours.OnLinkOpened);
        return turn;
    }

    private List<DialBackOutcome> Outcomes() => _output.TakeSent<DialBackResultFrame>().ConvertAll(sent => sent.Frame.Outcome);
}
