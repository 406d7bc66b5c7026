using System.Diagnostics;
using HyperToken.Storage;
using Microsoft.Data.Sqlite;

namespace HyperToken.Sqlite.Log;

/// <summary>
/// Locks other peers out of a log file, and notices when the file is no longer at its path. It locks a file beside the log file, because
/// SQLite's locks would let a reader keep a restarting peer out.
/// </summary>
internal sealed class WriterLock : IDisposable
{
    private readonly SqliteConnection _connection;
    private readonly string _path;
    private readonly FileStream _lock;
    private bool _isGone;

    public WriterLock(SqliteConnection connection)
    {
        // SQLite has resolved symbolic links in this path.
        _connection = connection;
        _path = connection.DataSource;
        _lock = Acquire();
        Failure = FileLocks.FailureToLock(_lock.SafeFileHandle);
    }

    /// <summary>Why the lock keeps nobody out, or null if it works.</summary>
    public string? Failure { get; }

    /// <summary>Throws if the file is gone. Unix lets a process keep writing to a deleted file, which nobody will ever read.</summary>
    public void CheckFile()
    {
        _isGone = _isGone || _connection.HasMoved() || !File.Exists($"{_path}-wal");
        if (_isGone)
            throw FileKind.Log.UnusableError(
                _path,
                "it or its -wal file was deleted, moved or replaced. Restart the peer: it fetches the messages that other peers retain.");
    }

    public void Dispose() => _lock.Dispose();

    private FileStream Acquire()
    {
        var path = $"{_path}-lock";
        for (var waited = Stopwatch.StartNew(); ; Thread.Sleep(50))
        {
            try
            {
                return PrivateFiles.Open(path, FileMode.OpenOrCreate, FileShare.None, FileOptions.DeleteOnClose);
            }
            catch (IOException failure)
            {
                if (waited.Elapsed.TotalSeconds >= FileKind.LockTimeoutSeconds)
                    throw FileKind.Log.UnusableError(
                        _path, File.Exists(path) ? "it is in use. Give each peer a file of its own." : failure.Message, failure);
            }
        }
    }
}
