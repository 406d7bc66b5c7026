using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;

namespace HyperToken.Tests.Shared;

/// <summary>Records what an actor system logs, until its very end. The system needs <see cref="Config"/>.</summary>
internal sealed class RecordedLog : MinimalLogger
{
    public static readonly string Config = $$"""
        akka { loglevel = INFO, stdout-loglevel = OFF, loggers = [], stdout-logger-class = "{{typeof(RecordedLog).AssemblyQualifiedName}}" }
        """;

    private readonly ConcurrentQueue<LogEvent> _events = new();

    public IEnumerable<string> Warnings => _events.OfType<Warning>().Select(warning => $"{warning.Message}");

    public IEnumerable<string> Errors => _events.OfType<Error>().Select(error => $"{error.Message}");

    public static RecordedLog Start(ActorSystem system)
    {
        var log = (RecordedLog)system.Settings.StdoutLogger;
        system.EventStream.Subscribe(log, typeof(LogEvent));
        return log;
    }

    public Task WaitForTextAsync(string text) =>
        Poll.UntilAsync(
            () => _events.Any(logged => $"{logged.Message}".Contains(text, StringComparison.Ordinal)), $"the log says '{text}'");

    protected override void Log(object message)
    {
        if (message is LogEvent logged)
            _events.Enqueue(logged);
    }
}
