using System.Reflection;
using HyperToken.Messaging.Log;

namespace HyperToken.Storage;

/// <summary>Opens log files. The database is in a package of its own, because most applications do not have to ship one.</summary>
internal static class LogFiles
{
    private const string StoreTypeName = "HyperToken.Sqlite.Log.SqliteLog, HyperToken.Akka.Sqlite";

    /// <param name="settings">The path and the limits.</param>
    /// <param name="warn">Called for problems from which the store has recovered.</param>
    /// <exception cref="LogFileException">The file cannot be used.</exception>
    public static ILogStore Open(LogSettings settings, StoreWarning warn)
    {
        var type = Type.GetType(StoreTypeName)
            ?? throw new LogFileException(
                "The setting hypertoken.log.path needs the package HyperToken.Akka.Sqlite. Add it to the application.");
        const BindingFlags Flags = BindingFlags.Public | BindingFlags.Instance | BindingFlags.DoNotWrapExceptions;
        return (ILogStore)Activator.CreateInstance(type, Flags, binder: null, [settings, warn], culture: null)!;
    }
}

/// <summary>
/// Thrown when the log file (<c>hypertoken.log.path</c>) cannot be opened or written. The message says why, and how to fix that.
/// </summary>
/// <param name="message">The file, the reason, and how to fix it.</param>
/// <param name="inner">The underlying exception, or null.</param>
public sealed class LogFileException(string message, Exception? inner) : IOException(message, inner)
{
    /// <summary>Creates the exception without an inner exception.</summary>
    public LogFileException(string message) : this(message, inner: null)
    {
    }
}
