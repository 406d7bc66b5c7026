using System.Text.Json.Serialization;
using Akka.Event;
using HyperToken.Node.Reporting;

namespace HyperToken.Node.Logs;

/// <summary>
/// Writes each log event of the actor system as one line to standard error: time, level, source, message, exception. The logger is not an
/// actor, so no event is lost when the actor system stops. It is public because the actor system creates it by name.
/// </summary>
public sealed class StandardErrorLogger : MinimalLogger
{
    private static readonly string[] SourceRoots = ["/user/hypertoken/", "/user/", "/system/"];

    /// <summary>
    /// With <c>--log-json</c>, the log goes here and not to standard error. Static because the actor system logs during its creation.
    /// </summary>
    internal static EventWriter? Events { get; set; }

    /// <inheritdoc />
    protected override void Log(object message)
    {
        if (Events is { } events && message is LogEvent entry)
            events.Report(new LogLineEvent(
                LevelOf(entry).ToLowerInvariant(), ShortSource(entry.LogSource), MessageOf(entry), entry.Cause?.ToString()));
        else
            Console.Error.WriteLine(message is LogEvent logged ? Format(logged) : OnOneLine($"{message}"));
    }

    /// <summary>Formats the notice that replaces dropped log lines.</summary>
    internal static string FormatDropNotice(string notice) => Format(new Warning("log", typeof(StandardErrorLogger), notice));

    internal static string Format(LogEvent logged)
    {
        var cause = logged.Cause is null ? "" : $" | {logged.Cause}";
        return OnOneLine($"{Timestamp.Of(logged.Timestamp)} {LevelOf(logged)} {ShortSource(logged.LogSource)}: {MessageOf(logged)}{cause}");
    }

    private static string LevelOf(LogEvent logged) => logged.LogLevel() switch
    {
        LogLevel.DebugLevel => "DEBUG",
        LogLevel.InfoLevel => "INFO",
        LogLevel.WarningLevel => "WARNING",
        _ => "ERROR",
    };

    /// <summary>Formats the message. An argument whose formatting throws must not crash the actor that logs it.</summary>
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
    /// Turns <c>akka://hypertoken/user/hypertoken/3ed2b061/transport</c> into <c>3ed2b061/transport</c>, and
    /// <c>SeedKeeper (akka://hypertoken)</c> into <c>SeedKeeper</c>.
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

/// <summary>A log entry in the event output, for <c>--log-json</c>.</summary>
internal sealed record LogLineEvent(
    string Level, string Source, string Message, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Exception)
        : ProgramEvent("log")
{
    public override IEnumerable<string> ToLines() => [$"{Level} {Source}: {Message}"];
}
