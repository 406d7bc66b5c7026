using HyperToken.Messaging.Log;
using HyperToken.Storage;

namespace HyperToken.Sqlite.Log;

/// <summary>
/// Writes the -wal file to the disk in the background. A checkpoint does that first, even with <c>sync = off</c>, and publishers wait
/// for it. They wait far less if little is left to write.
/// </summary>
internal sealed class WalFlusher(string walPath, StoreWarning warn) : IDisposable
{
    private const int StepBytes = 2 << 20;

    private Task<string?> _flush = Task.FromResult<string?>(null);
    private long _unflushedBytes;

    public void OnCommitted(long bytes)
    {
        _unflushedBytes += bytes;
        if (_unflushedBytes < StepBytes || !_flush.IsCompleted)
            return;

        WarnOfFailure();
        _unflushedBytes = 0;

        // The pool has one thread for each core, and messages would wait for the one that this blocks.
        _flush = Task.Factory.StartNew(Flush, TaskCreationOptions.LongRunning);
    }

    /// <summary>Waits for the flush, because Windows does not let SQLite delete a file that is open.</summary>
    public void Dispose() => WarnOfFailure();

    private void WarnOfFailure()
    {
        if (_flush.Result is { } failure)
            warn("not flushed", $"could not be flushed ahead of its checkpoint: {failure}");
    }

    private string? Flush()
    {
        try
        {
            using var file = FileSpace.Open(walPath);
            file.FlushToDisk();
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return failure.Message;
        }
    }
}
