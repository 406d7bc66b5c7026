using HyperToken.Node.Reporting;
using HyperToken.Node.Streams;
using HyperToken.Node.Up.Input;
using HyperToken.Node.Up.Output;
using Spectre.Console;

namespace HyperToken.Node.Up;

/// <summary>Opens the input and output that suit what the process is connected to: a terminal, a pipe or a file.</summary>
internal sealed class UpTerminal
{
    private readonly UpSettings _settings;
    private readonly LineEditor? _editor;

    public UpTerminal(UpSettings settings)
    {
        _settings = settings;
        IsLive = !settings.Json && !Console.IsOutputRedirected && AnsiConsole.Profile.Capabilities.Ansi;
        if (IsLive && settings.InputPath is null && !Console.IsInputRedirected)
            _editor = new LineEditor();
    }

    /// <summary>Whether standard output is a terminal that can be redrawn.</summary>
    private bool IsLive { get; }

    private int MaxLineBytes => _settings.HyperToken.Peer.Broadcast.MaxPayloadBytes;

    /// <exception cref="UsageException">The input file cannot be read.</exception>
    public ILineSource OpenLines()
    {
        if (_settings.InputPath is { } path)
            return new LineReader(Open(path), MaxLineBytes);

        if (_editor is null)
            return new LineReader(StandardStreams.OpenInput(), MaxLineBytes);

        _editor.Start(() => Console.ReadKey(intercept: true));
        return _editor;
    }

    public IUpOutput OpenOutput()
    {
        if (!IsLive)
            return new LineOutput(EventWriter.OpenStandardOutput(_settings.Json), Console.Error);

        var view = new LiveView(AnsiConsole.Console, _editor);
        if (Console.IsErrorRedirected)
            StandardStreams.MakeErrorNonBlocking();
        else
            Console.SetError(new LineWriter(view.Log));

        return view;
    }

    private static FileStream Open(string path)
    {
        try
        {
            return new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"--input {path} cannot be read: {unreadable.Message} Name a readable file.");
        }
    }
}
