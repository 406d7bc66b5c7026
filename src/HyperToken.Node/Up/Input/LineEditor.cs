using System.Text;
using System.Threading.Channels;

namespace HyperToken.Node.Up.Input;

/// <summary>
/// The line being typed at a terminal, key by key, so that a live view can redraw it. A background thread reads the keys and ends with the
/// process.
/// </summary>
internal sealed class LineEditor : ILineSource
{
    private const int MaxHistory = 100;
    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();
    private readonly List<string> _history = [];
    private readonly StringBuilder _typed = new();
    private readonly Lock _lock = new();
    private int _historyIndex;

    /// <summary>The text of the current line so far.</summary>
    public string Typed
    {
        get
        {
            lock (_lock)
                return _typed.ToString();
        }
    }

    /// <summary>Reads keys until Ctrl-D is pressed on an empty line.</summary>
    public void Start(Func<ConsoleKeyInfo> readKey) =>
        new Thread(() => ReadAll(readKey)) { IsBackground = true, Name = "keys" }.Start();

    public async ValueTask<string?> ReadAsync(CancellationToken stop)
    {
        try
        {
            return await _lines.Reader.WaitToReadAsync(stop) && _lines.Reader.TryRead(out var line) ? line : null;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Handles one key.</summary>
    /// <returns>False when the input has ended.</returns>
    public bool Press(ConsoleKeyInfo key)
    {
        lock (_lock)
        {
            switch (key)
            {
                case { Key: ConsoleKey.D, Modifiers: ConsoleModifiers.Control } when _typed.Length == 0:
                    _lines.Writer.TryComplete();
                    return false;
                case { Key: ConsoleKey.U, Modifiers: ConsoleModifiers.Control }:
                    _typed.Clear();
                    break;
                case { Key: ConsoleKey.Enter }:
                    Enter();
                    break;
                case { Key: ConsoleKey.Backspace } when _typed.Length > 0:
                    _typed.Length--;
                    break;
                case { Key: ConsoleKey.UpArrow }:
                    Recall(-1);
                    break;
                case { Key: ConsoleKey.DownArrow }:
                    Recall(+1);
                    break;
                case { KeyChar: var character } when !char.IsControl(character):
                    _typed.Append(character);
                    break;
            }

            return true;
        }
    }

    /// <summary>Submits the typed line and adds it to the history. Ignores a blank line.</summary>
    private void Enter()
    {
        var line = _typed.ToString();
        _typed.Clear();
        if (string.IsNullOrWhiteSpace(line))
            return;

        _history.Add(line);
        if (_history.Count > MaxHistory)
            _history.RemoveAt(0);

        _historyIndex = _history.Count;
        _lines.Writer.TryWrite(line);
    }

    private void Recall(int step)
    {
        _historyIndex = Math.Clamp(_historyIndex + step, 0, _history.Count);
        _typed.Clear();
        if (_historyIndex < _history.Count)
            _typed.Append(_history[_historyIndex]);
    }

    private void ReadAll(Func<ConsoleKeyInfo> readKey)
    {
        try
        {
            var isInputOpen = true;
            while (isInputOpen)
                isInputOpen = Press(readKey());
        }
        catch (Exception closed) when (closed is InvalidOperationException or IOException)
        {
            // The terminal was closed.
            _lines.Writer.TryComplete();
        }
    }
}
