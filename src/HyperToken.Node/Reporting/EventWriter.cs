using HyperToken.Node.Peer;
using HyperToken.Node.Streams;

namespace HyperToken.Node.Reporting;

/// <summary>Writes events to standard output, as text or as one JSON object a line. Calls may come from any thread.</summary>
internal sealed class EventWriter(TextWriter output, bool isJson) : IDisposable
{
    private readonly Lock _lock = new();

    public bool IsJson => isJson;

    /// <summary>Creates a writer for standard output that blocks while the reader is busy.</summary>
    public static EventWriter OpenStandardOutput(bool isJson) => Reserve(StandardStreams.OpenOutput(), isJson);

    /// <summary>Creates a writer for standard output that never blocks. A warning replaces events that had to be dropped.</summary>
    public static EventWriter OpenQueuedStandardOutput(bool isJson) =>
        Reserve(StandardStreams.OpenQueuedOutput(notice => LinesOf(new PeerWarningEvent($"{notice}."), isJson).Single()), isJson);

    public void Report(ProgramEvent programEvent)
    {
        var lines = LinesOf(programEvent);
        lock (_lock)
        {
            foreach (var line in lines)
                output.WriteLine(line);

            output.Flush();
        }
    }

    /// <summary>Returns the lines that <see cref="Report"/> would write.</summary>
    public IEnumerable<string> LinesOf(ProgramEvent programEvent) => LinesOf(programEvent, isJson);

    public void Dispose() => output.Dispose();

    /// <summary>Reserves standard output for events, and redirects all other console output to standard error.</summary>
    private static EventWriter Reserve(TextWriter output, bool isJson)
    {
        StandardStreams.MakeErrorNonBlocking();
        Console.SetOut(Console.Error);
        return new EventWriter(output, isJson);
    }

    private static IEnumerable<string> LinesOf(ProgramEvent programEvent, bool isJson) =>
        isJson ? [programEvent.ToJson()] : programEvent.ToLines().Select(Printable.Of);
}
