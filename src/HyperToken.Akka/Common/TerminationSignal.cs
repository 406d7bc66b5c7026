using System.Runtime.InteropServices;

namespace HyperToken.Common;

/// <summary>
/// Handles SIGTERM or SIGHUP so that a graceful shutdown can follow. On Windows, they stand for a container that stops and a console that
/// closes. Windows ends the process as soon as their handler returns, so there the handler waits until the program ends by itself.
/// </summary>
internal sealed class TerminationSignal : IDisposable
{
    private readonly Action<PosixSignalContext> _beginShutdown;
    private readonly Action? _waitForExit;
    private readonly PosixSignalRegistration _registration;
    private volatile bool _isWaiting;

    /// <summary>Windows limits the wait itself.</summary>
    public TerminationSignal(PosixSignal signal, Action<PosixSignalContext> beginShutdown)
        : this(signal, beginShutdown, OperatingSystem.IsWindows() ? () => Thread.Sleep(Timeout.Infinite) : null)
    {
    }

    internal TerminationSignal(PosixSignal signal, Action<PosixSignalContext> beginShutdown, Action? waitForExit)
    {
        _beginShutdown = beginShutdown;
        _waitForExit = waitForExit;
        _registration = PosixSignalRegistration.Create(signal, Handle);
    }

    public void Dispose()
    {
        // Windows removes a handler only after it has returned, so the two would wait for each other.
        if (!_isWaiting)
            _registration.Dispose();
    }

    internal void Handle(PosixSignalContext context)
    {
        _isWaiting = _waitForExit is not null;
        _beginShutdown(context);
        _waitForExit?.Invoke();
        _isWaiting = false;

        // Its finalizer would remove the handler too.
        GC.KeepAlive(_registration);
    }
}
