using System.Text;
using HyperToken.Configuration;
using HyperToken.Node.Logs;

namespace HyperToken.Node.Streams;

/// <summary>Standard output and standard error of the process. Writing to them never throws, and never blocks once they are queued.</summary>
internal static class StandardStreams
{
    private const int MaxOutputBytes = 64 << 20;
    private const int MaxErrorBytes = 4 << 20;
    private static readonly TimeSpan OutputPatience = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ErrorPatience = TimeSpan.FromSeconds(2);
    private static readonly CancellationTokenSource Closed = new();
    private static readonly OutputStream Output = new(OperatingSystem.IsWindows() ? WriterOf(WindowsConsole.OpenOutput()) : WriteOutput);
    private static readonly OutputStream Error =
        new(OperatingSystem.IsWindows() ? WriterOf(WindowsConsole.OpenError()) : Descriptor.Error.Write);
    private static LineQueue? _outputQueue;
    private static LineQueue? _errorQueue;

    /// <summary>Cancelled when the program that reads standard output has gone. Not on Windows.</summary>
    public static CancellationToken OutputClosed => Closed.Token;

    /// <summary>Puts these streams behind <see cref="Console"/>. The process calls it first.</summary>
    public static void Open()
    {
        var encoding = OperatingSystem.IsWindows() ? WindowsConsole.Utf8 : Console.Out.Encoding;
        Console.SetOut(new StreamWriter(Output, encoding) { AutoFlush = true });
        Console.SetError(new StreamWriter(Error, encoding) { AutoFlush = true });
        AppDomain.CurrentDomain.UnhandledException += (_, _) => Finish();

        // A quiet peer writes nothing, so it would never find out by writing. A terminal that closes sends SIGHUP instead.
        if (Console.IsOutputRedirected && !OperatingSystem.IsWindows())
            new Thread(WatchOutput) { IsBackground = true, Name = "output watch" }.Start();
    }

    /// <summary>Returns standard input in UTF-8, or as it was saved if it is a file or a pipe.</summary>
    public static Stream OpenInput() =>
        OperatingSystem.IsWindows() && !Console.IsInputRedirected ? WindowsConsole.OpenInput() : Console.OpenStandardInput();

    /// <summary>Returns standard output in UTF-8, for a verb that waits for its reader.</summary>
    public static TextWriter OpenOutput() => new StreamWriter(Output, new UTF8Encoding(false));

    /// <summary>Returns standard output in UTF-8, for a verb that cannot wait for its reader, because the network does not wait either.</summary>
    /// <param name="notice">Turns a sentence about lost lines into a line of the output.</param>
    public static TextWriter QueueOutput(Func<string, string> notice)
    {
        _outputQueue = new LineQueue(Output, MemoryBudgets.OfProcess.Of(MaxOutputBytes), notice)
        {
            OnGap = reason => Console.Error.WriteLine($"hypertoken: standard output loses lines: {reason}."),
        };
        OutputClosed.Register(() => Console.Error.WriteLine("hypertoken: stopping, because the program that read standard output has ended."));
        return new LineWriter(_outputQueue.Add);
    }

    /// <inheritdoc cref="LineQueue.WriteAsync"/>
    /// <remarks>Call <see cref="QueueOutput"/> first.</remarks>
    public static Task<string?> WriteOutputAsync(string line) => _outputQueue!.WriteAsync(line);

    /// <summary>From now on <see cref="Console.Error"/> does not wait for its reader, so actors may log.</summary>
    public static void QueueError()
    {
        _errorQueue ??= new LineQueue(Error, MaxErrorBytes, StandardErrorLogger.FormatGap) { Encoding = Console.Error.Encoding };
        Console.SetError(new LineWriter(_errorQueue.Add));
    }

    /// <summary>Writes the lines that still wait. The process calls it last.</summary>
    /// <returns>False if a file or pipe lacks a part of standard output. A closed terminal misses nothing.</returns>
    public static bool Finish()
    {
        var loss = _outputQueue?.Drain(OutputPatience) ?? Output.Failure;
        if (loss is not null)
            Console.Error.WriteLine($"hypertoken: standard output is incomplete: {loss}.");

        _errorQueue?.Drain(ErrorPatience);
        return loss is null || !Console.IsOutputRedirected;
    }

    private static void WatchOutput()
    {
        if (Descriptor.Output.WaitForClose())
            Closed.Cancel();
    }

    private static int WriteOutput(ReadOnlySpan<byte> bytes)
    {
        var count = Descriptor.Output.Write(bytes);
        if (count == 0)
            _ = Closed.CancelAsync();

        return count;
    }

    private static Func<ReadOnlySpan<byte>, int> WriterOf(Stream console) => bytes =>
    {
        console.Write(bytes);
        return bytes.Length;
    };
}
