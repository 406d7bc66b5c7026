using System.Text;
using HyperToken.Node.Up.Input;

namespace HyperToken.Node.Tests;

public sealed class InputTests
{
    private const int Limit = 1 << 20;

    [Fact]
    public async Task A_reader_should_give_every_line_in_order_and_then_the_end()
    {
        const int Count = 500;
        var reader = new LineReader(new StringReader(string.Join('\n', Enumerable.Range(1, Count))), Limit);

        for (var i = 1; i <= Count; i++)
            Assert.Equal(i.ToString(), await reader.ReadAsync(CancellationToken.None));

        Assert.Null(await reader.ReadAsync(CancellationToken.None));
    }

    [Fact]
    public async Task A_reader_should_stop_waiting_when_told_so()
    {
        using var stop = new CancellationTokenSource();
        using var silent = new SilentReader();
        var line = new LineReader(silent, Limit).ReadAsync(stop.Token);
        Assert.False(line.IsCompleted);

        await stop.CancelAsync();

        Assert.Null(await line);
    }

    [Fact]
    public async Task An_input_that_may_not_be_read_should_count_as_empty()
    {
        using var file = new Unreadable();
        Assert.Empty(await ReadAllAsync(new LineReader(file, Limit)));
    }

    [Theory]
    [InlineData("utf-8", "\n")]
    [InlineData("utf-8", "\r\n")]
    [InlineData("utf-8", "\r")]
    [InlineData("utf-16", "\r\n")]
    [InlineData("utf-16BE", "\n")]
    public async Task Lines_should_be_read_as_they_were_saved_and_blank_ones_passed_over(string encoding, string lineEnd)
    {
        var saved = Encoding.GetEncoding(encoding);
        byte[] text = [.. saved.GetPreamble(), .. saved.GetBytes(string.Join(lineEnd, "Grüße aus Köln", "", " \t", "5 €", ""))];

        Assert.Equal(["Grüße aus Köln", "5 €"], await ReadAllAsync(new LineReader(new MemoryStream(text), Limit)));
    }

    [Fact]
    public async Task A_line_that_is_no_text_should_be_refused_with_the_encoding_that_is_expected()
    {
        byte[] windows1252 = [.. "one\r\nGr"u8, 0xfc, 0xdf, .. "e\r\nthree\r\n"u8];

        Assert.Equal(
            [
                "one",
                "line 2 of the input was not broadcast: it is not UTF-8. Save the text as UTF-8, or as UTF-16 with a byte-order mark.",
                "three",
            ],
            await ReadAllAsync(new LineReader(new MemoryStream(windows1252), Limit)));
        Assert.StartsWith(
            "line 1 of the input was not broadcast: it contains zero bytes. ",
            (await ReadAllAsync(new LineReader(new MemoryStream(Encoding.Unicode.GetBytes("abc")), Limit)))[0]);
    }

    [Theory]
    [InlineData("12345678")]
    [InlineData("€€€")]
    public async Task A_line_that_is_too_long_should_be_refused_and_the_next_one_read(string tooLong)
    {
        var read = await ReadAllAsync(new LineReader(new StringReader($"1234567\n{tooLong}\r\nnext"), maxBytes: 7));

        Assert.Equal(
            [
                "1234567",
                "line 2 of the input was not broadcast: it has more than 7 bytes, the limit that hypertoken.broadcast.max-payload sets.",
                "next",
            ],
            read);
    }

    [Fact]
    public async Task A_line_without_an_end_should_be_refused_while_it_is_read()
    {
        using var endless = new EndlessReader();

        await Assert.ThrowsAsync<InputLineException>(async () => await new LineReader(endless, Limit).ReadAsync(CancellationToken.None));
    }

    [Fact]
    public async Task An_editor_should_give_a_line_when_it_is_entered()
    {
        var editor = new LineEditor();
        Type(editor, "hallo");
        Press(editor, ConsoleKey.Backspace);
        Assert.Equal("hall", editor.Typed);

        Press(editor, ConsoleKey.Enter);

        Assert.Equal("hall", await editor.ReadAsync(CancellationToken.None));
        Assert.Empty(editor.Typed);
    }

    [Fact]
    public async Task An_editor_should_ignore_blank_lines()
    {
        var editor = new LineEditor();
        Press(editor, ConsoleKey.Enter);
        Type(editor, " ");
        Press(editor, ConsoleKey.Enter);
        Type(editor, "a");
        Press(editor, ConsoleKey.Enter);

        Assert.Equal("a", await editor.ReadAsync(CancellationToken.None));
    }

    [Fact]
    public void An_editor_should_recall_earlier_lines()
    {
        var editor = new LineEditor();
        foreach (var line in (string[])["one", "two"])
        {
            Type(editor, line);
            Press(editor, ConsoleKey.Enter);
        }

        Press(editor, ConsoleKey.UpArrow);
        Assert.Equal("two", editor.Typed);
        Press(editor, ConsoleKey.UpArrow);
        Press(editor, ConsoleKey.UpArrow);
        Assert.Equal("one", editor.Typed);
        Press(editor, ConsoleKey.DownArrow);
        Press(editor, ConsoleKey.DownArrow);
        Assert.Empty(editor.Typed);
    }

    [Fact]
    public async Task An_editor_should_end_the_input_on_control_d_unless_something_is_typed()
    {
        var editor = new LineEditor();
        Type(editor, "a");
        Assert.True(editor.Press(Control(ConsoleKey.D)));
        Press(editor, ConsoleKey.Enter);

        Assert.False(editor.Press(Control(ConsoleKey.D)));

        Assert.Equal("a", await editor.ReadAsync(CancellationToken.None));
        Assert.Null(await editor.ReadAsync(CancellationToken.None));
    }

    [Fact]
    public void An_editor_should_clear_the_line_on_control_u()
    {
        var editor = new LineEditor();
        Type(editor, "abc");
        editor.Press(Control(ConsoleKey.U));

        Assert.Empty(editor.Typed);
    }

    /// <summary>All lines, and messages in place of those that cannot be used.</summary>
    private static async Task<List<string>> ReadAllAsync(LineReader reader)
    {
        var lines = new List<string>();
        while (await reader.ReadAsync(lines.Add, CancellationToken.None) is { } line)
            lines.Add(line);

        return lines;
    }

    private static void Type(LineEditor editor, string text)
    {
        foreach (var character in text)
            editor.Press(new ConsoleKeyInfo(character, ConsoleKey.None, shift: false, alt: false, control: false));
    }

    private static void Press(LineEditor editor, ConsoleKey key) =>
        editor.Press(new ConsoleKeyInfo(key == ConsoleKey.Enter ? '\r' : '\0', key, shift: false, alt: false, control: false));

    private static ConsoleKeyInfo Control(ConsoleKey key) => new('\u0004', key, shift: false, alt: false, control: true);

    /// <summary>As nohup leaves it.</summary>
    private sealed class Unreadable : MemoryStream
    {
        public override int Read(byte[] buffer, int offset, int count) => throw new UnauthorizedAccessException();

        public override int Read(Span<byte> buffer) => throw new UnauthorizedAccessException();
    }

    /// <summary>Never has a line, as a terminal nobody types at.</summary>
    private sealed class SilentReader : TextReader
    {
        private readonly ManualResetEventSlim _closed = new();

        public override int Read()
        {
            _closed.Wait();
            return -1;
        }

        protected override void Dispose(bool disposing) => _closed.Set();
    }

    /// <summary>Has one line, which never ends until the reader is disposed.</summary>
    private sealed class EndlessReader : TextReader
    {
        private volatile bool _isClosed;

        public override int Read() => _isClosed ? -1 : 'x';

        protected override void Dispose(bool disposing) => _isClosed = true;
    }
}
