using System.Diagnostics;
using System.Runtime.InteropServices;
using HyperToken.Node.Streams;

namespace HyperToken.Node.CommandLine;

/// <summary>
/// Ctrl-C or SIGTERM stops the program in order; a second one ends the process at once. A second signal within half a second does not count: some
/// shells and supervisors signal both the process and its group. SIGHUP, from a terminal that closes, only ever stops it in order.
/// </summary>
internal sealed class StopSignals : IDisposable
{
    private static readonly TimeSpan AtOnce = TimeSpan.FromMilliseconds(500);
    private readonly CancellationTokenSource _stop;
    private readonly PosixSignalRegistration _interrupt;
    private readonly PosixSignalRegistration _terminate;
    private readonly PosixSignalRegistration _hangUp;
    private long _firstAt;

    /// <param name="cancellation">Stops the program too.</param>
    public StopSignals(params ReadOnlySpan<CancellationToken> cancellation)
    {
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        _interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, End);
        _terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, End);
        _hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, HangUp);
    }

    /// <summary>Cancelled by the first signal.</summary>
    public CancellationToken Token => _stop.Token;

    /// <summary>For a verb that would print for ever: it also stops when the program that reads its output has gone.</summary>
    public static StopSignals OrClosedOutput(CancellationToken cancellation) => new(cancellation, StandardStreams.OutputClosed);

    public void Dispose()
    {
        _interrupt.Dispose();
        _terminate.Dispose();
        _hangUp.Dispose();
        _stop.Dispose();
    }

    private void HangUp(PosixSignalContext signal)
    {
        signal.Cancel = true;
        _ = _stop.CancelAsync();
    }

    private void End(PosixSignalContext signal)
    {
        var now = Stopwatch.GetTimestamp();
        var first = Interlocked.CompareExchange(ref _firstAt, now, 0);
        signal.Cancel = first == 0 || Stopwatch.GetElapsedTime(first, now) < AtOnce;
        _ = _stop.CancelAsync();
    }
}
