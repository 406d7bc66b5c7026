using Akka.Event;
using HyperToken.Node.Reporting;

namespace HyperToken.Node.Logs;

/// <summary>
/// Writes each log event of the actor system as one line to standard error: time, level, source, message, exception. It is no actor, so nothing
/// is lost when the actor system stops. Public because the actor system creates it by name.
/// </summary>
public sealed class StandardErrorLogger : MinimalLogger
{
    private static readonly string[] SourceRoots = ["/user/hypertoken/", "/user/", "/system/"];

    /// <inheritdoc />
    protected override void Log(object message) =>
        Console.Error.WriteLine(message is LogEvent logged ? Format(logged) : OnOneLine($"{message}"));

    /// <summary>The line that takes the place of lines that the log has lost.</summary>
    internal static string FormatGap(string gap) => Format(new Warning("log", typeof(StandardErrorLogger), gap));

    /// <summary>The line for one event.</summary>
    internal static string Format(LogEvent logged)
    {
        var level = logged.LogLevel() switch
        {
            LogLevel.DebugLevel => "DEBUG",
            LogLevel.InfoLevel => "INFO",
            LogLevel.WarningLevel => "WARNING",
            _ => "ERROR",
        };
        var cause = logged.Cause is null ? "" : $" | {logged.Cause}";
        return OnOneLine($"{Timestamp.Of(logged.Timestamp)} {level} {ShortSource(logged.LogSource)}: {MessageOf(logged)}{cause}");
    }

    /// <summary>The message as text. An argument that cannot be written must not crash the actor that logs it.</summary>
    private static string MessageOf(LogEvent logged)
    {
        try
        {
            return $"{logged.Message}";
        }
        catch (Exception unwritable)
        {
            return $"a message that cannot be written: {unwritable.Message}";
        }
    }

    /// <summary>
    /// Turns <c>akka://hypertoken/user/hypertoken/3ed2b061/transport</c> into <c>3ed2b061/transport</c>, and <c>SeedKeeper (akka://hypertoken)</c> into
    /// <c>SeedKeeper</c>.
    /// </summary>
    private static string ShortSource(string source)
    {
        foreach (var root in SourceRoots)
        {
            var start = source.IndexOf(root, StringComparison.Ordinal);
            if (start >= 0)
                return source[(start + root.Length)..];
        }

        var system = source.IndexOf(" (", StringComparison.Ordinal);
        return system > 0 ? source[..system] : source;
    }

    /// <summary>Joins the lines of a stack trace, and shows other control characters as dots.</summary>
    private static string OnOneLine(string text) =>
        Printable.Of(string.Join(" | ", text.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)));
}
