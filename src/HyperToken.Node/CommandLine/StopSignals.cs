using System.Diagnostics;
using System.Runtime.InteropServices;
using HyperToken.Common;
using HyperToken.Node.Streams;

namespace HyperToken.Node.CommandLine;

/// <summary>
/// Ctrl-C or SIGTERM starts a graceful shutdown, and a second signal ends the process immediately. A second signal within half a second is
/// ignored, because some shells and supervisors signal both the process and its group. SIGHUP, which a closing terminal sends, always means
/// a graceful shutdown.
/// </summary>
internal sealed class StopSignals : IDisposable
{
    private static readonly TimeSpan DuplicateSignalWindow = TimeSpan.FromMilliseconds(500);
    private readonly CancellationTokenSource _stop;
    private readonly PosixSignalRegistration _interrupt;
    private readonly TerminationSignal _terminate;
    private readonly TerminationSignal _hangUp;
    private long _firstSignalAt;

    /// <param name="cancellation">Stops the program too.</param>
    public StopSignals(params ReadOnlySpan<CancellationToken> cancellation)
    {
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        _interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, OnStopSignal);
        _terminate = new TerminationSignal(PosixSignal.SIGTERM, OnStopSignal);
        _hangUp = new TerminationSignal(PosixSignal.SIGHUP, OnHangUp);
    }

    /// <summary>Cancelled by the first signal.</summary>
    public CancellationToken Token => _stop.Token;

    /// <summary>Also stops when the reader of standard output closes it. For verbs that would otherwise print forever.</summary>
    public static StopSignals IncludingClosedOutput(CancellationToken cancellation) => new(cancellation, StandardStreams.OutputClosed);

    public void Dispose()
    {
        _interrupt.Dispose();
        _terminate.Dispose();
        _hangUp.Dispose();
        _stop.Dispose();
    }

    private void OnHangUp(PosixSignalContext signal)
    {
        signal.Cancel = true;
        _ = _stop.CancelAsync();
    }

    private void OnStopSignal(PosixSignalContext signal)
    {
        var now = Stopwatch.GetTimestamp();
        var firstAt = Interlocked.CompareExchange(ref _firstSignalAt, now, 0);
        var isFirst = firstAt == 0;

        // Cancel suppresses the signal's default action, which is to end the process.
        signal.Cancel = isFirst || Stopwatch.GetElapsedTime(firstAt, now) < DuplicateSignalWindow;
        _ = _stop.CancelAsync();
    }
}
