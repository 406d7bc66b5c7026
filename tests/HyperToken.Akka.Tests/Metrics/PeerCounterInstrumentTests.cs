using HyperToken.Operations;
using HyperToken.Overlay.Peer;

namespace HyperToken.Tests.Metrics;

public sealed class PeerCounterInstrumentTests
{
    [Fact]
    public void Every_peer_counter_has_exactly_one_instrument_that_reads_it()
    {
        Assert.Equal(
            typeof(PeerCounters).GetProperties().Select(counter => counter.Name).Order(),
            PeerCounterInstrument.All.Select(counter => counter.Counter).Order());
        Assert.All(PeerCounterInstrument.All, counter =>
        {
            var counters = new PeerCounters();
            typeof(PeerCounters).GetProperty(counter.Counter)!.SetValue(counters, 7L);
            Assert.Equal(7, counter.Read(counters));
            Assert.Equal(7, PeerCounterInstrument.All.Sum(each => each.Read(counters)));
        });
    }

    [Fact]
    public void Names_and_units_are_written_as_open_telemetry_writes_them()
    {
        Assert.Distinct(PeerCounterInstrument.All.Select(counter => counter.Name));
        Assert.All(PeerCounterInstrument.All, counter =>
        {
            Assert.Matches("^hypertoken(\\.[a-z]+(_[a-z]+)*)+$", counter.Name);
            Assert.Matches("^(\\{[a-z]+\\}|By|s|1)$", counter.Unit);
            Assert.Matches("^[A-Z].*\\.$", counter.Description);
        });
    }
}
