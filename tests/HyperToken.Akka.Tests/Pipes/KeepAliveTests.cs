using HyperToken.Transport;

namespace HyperToken.Tests.Pipes;

/// <summary>With the default settings, a check comes every 10 s.</summary>
public sealed class KeepAliveTests
{
    [Theory]
    [InlineData(false, 4, 5)]
    [InlineData(true, 2, 4)]
    public void A_silent_connection_should_be_probed_within_a_minute_and_then_given_up(bool isConfigured, int probeAt, int goneAt)
    {
        var keepAlive = new KeepAlive(isConfigured);

        var verdicts = Enumerable.Range(0, 6).Select(_ => keepAlive.Check(bytesReceived: 100)).ToList();

        Assert.Equal((probeAt, goneAt), (verdicts.IndexOf(KeepAlive.Verdict.Probe), verdicts.IndexOf(KeepAlive.Verdict.Gone)));
    }
}
