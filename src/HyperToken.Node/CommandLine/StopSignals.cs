using System.Diagnostics;
using System.Runtime.InteropServices;
using HyperToken.Node.Streams;

namespace HyperToken.Node.CommandLine;

/// <summary>
/// Ctrl-C or SIGTERM starts a graceful shutdown, and a second signal ends the process immediately. A second signal within half a second is
/// ignored, because some shells and supervisors signal both the process and its group. SIGHUP, which a closing terminal sends, always means
/// a graceful shutdown.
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

    /// <summary>Also stops when the reader of standard output closes it. For verbs that would otherwise print forever.</summary>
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
