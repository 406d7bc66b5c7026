using System.Text;
using HyperToken.Configuration;
using HyperToken.Node.Logs;

namespace HyperToken.Node.Streams;

/// <summary>
/// Standard output and standard error of the process. Writing to them never throws. <see cref="OpenQueuedOutput"/> and
/// <see cref="MakeErrorNonBlocking"/> also make them non-blocking.
/// </summary>
internal static class StandardStreams
{
    private const int MaxOutputBytes = 64 << 20;
    private const int MaxErrorBytes = 4 << 20;
    private static readonly TimeSpan OutputStallTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ErrorStallTimeout = TimeSpan.FromSeconds(2);
    private static readonly CancellationTokenSource Closed = new();
    private static readonly OutputStream Output = new(OperatingSystem.IsWindows() ? WriterOf(WindowsConsole.OpenOutput()) : WriteOutput);
    private static readonly OutputStream Error =
        new(OperatingSystem.IsWindows() ? WriterOf(WindowsConsole.OpenError()) : FileDescriptor.Error.Write);
    private static LineQueue? _outputQueue;
    private static LineQueue? _errorQueue;

    /// <summary>Cancelled when the reader of standard output closes it. Never cancelled on Windows.</summary>
    public static CancellationToken OutputClosed => Closed.Token;

    /// <summary>Redirects <see cref="Console"/> to these streams. Call this first at startup.</summary>
    public static void RedirectConsole()
    {
        var encoding = OperatingSystem.IsWindows() ? WindowsConsole.Utf8 : Console.Out.Encoding;
        Console.SetOut(new StreamWriter(Output, encoding) { AutoFlush = true });
        Console.SetError(new StreamWriter(Error, encoding) { AutoFlush = true });
        AppDomain.CurrentDomain.UnhandledException += (_, _) => TryFlush();

        // Watch for a broken pipe, which an idle peer would never notice by writing. A closing terminal sends SIGHUP instead.
        if (Console.IsOutputRedirected && !OperatingSystem.IsWindows())
            new Thread(WatchOutput) { IsBackground = true, Name = "output watch" }.Start();
    }

    /// <summary>Returns standard input: UTF-8 from a terminal, or the raw bytes of a file or pipe.</summary>
    public static Stream OpenInput() =>
        OperatingSystem.IsWindows() && !Console.IsInputRedirected ? WindowsConsole.OpenInput() : Console.OpenStandardInput();

    /// <summary>Returns a blocking UTF-8 writer for standard output.</summary>
    public static TextWriter OpenOutput() => new StreamWriter(Output, new UTF8Encoding(false));

    /// <summary>Returns a non-blocking UTF-8 writer for standard output, for verbs that must keep up with the network.</summary>
    /// <param name="formatNotice">Formats a notice about dropped lines for the output.</param>
    public static TextWriter OpenQueuedOutput(Func<string, string> formatNotice)
    {
        _outputQueue = new LineQueue(Output, MemoryBudgets.ProcessShare.Scale(MaxOutputBytes), formatNotice)
        {
            OnDropping = reason => Console.Error.WriteLine($"hypertoken: standard output loses lines: {reason}."),
        };
        OutputClosed.Register(() =>
            Console.Error.WriteLine("hypertoken: stopping, because the program that read standard output has ended."));
        return new LineWriter(_outputQueue.Add);
    }

    /// <inheritdoc cref="LineQueue.WriteAsync"/>
    /// <remarks>Call <see cref="OpenQueuedOutput"/> first.</remarks>
    public static Task<string?> WriteOutputAsync(string line) => _outputQueue!.WriteAsync(line);

    /// <summary>Makes <see cref="Console.Error"/> non-blocking, so that actors can log safely.</summary>
    public static void MakeErrorNonBlocking()
    {
        _errorQueue ??= new LineQueue(Error, MaxErrorBytes, StandardErrorLogger.FormatDropNotice) { Encoding = Console.Error.Encoding };
        Console.SetError(new LineWriter(_errorQueue.Add));
    }

    /// <summary>Flushes the queued lines. Call this last before the process exits.</summary>
    /// <returns>False if output to a file or pipe was lost. Output lost to a closed terminal does not count.</returns>
    public static bool TryFlush()
    {
        var loss = _outputQueue?.Drain(OutputStallTimeout) ?? Output.Failure;
        if (loss is not null)
            Console.Error.WriteLine($"hypertoken: standard output is incomplete: {loss}.");

        _errorQueue?.Drain(ErrorStallTimeout);
        return loss is null || !Console.IsOutputRedirected;
    }

    private static void WatchOutput()
    {
        if (FileDescriptor.Output.WaitForClose())
            Closed.Cancel();
    }

    private static int WriteOutput(ReadOnlySpan<byte> bytes)
    {
        var count = FileDescriptor.Output.Write(bytes);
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
