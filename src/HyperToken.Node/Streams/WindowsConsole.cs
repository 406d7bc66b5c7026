using System.Text;

namespace HyperToken.Node.Streams;

/// <summary>
/// The program reads and writes UTF-8, but the Windows console interprets bytes in its own code page. These streams use the console's
/// UTF-16 functions instead. Changing the code page would also affect the shell, and would persist after a crash.
/// </summary>
internal static class WindowsConsole
{
    public static readonly Encoding Utf8 = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);

    public static Stream OpenOutput() => Open(Console.OpenStandardOutput, Console.IsOutputRedirected);

    public static Stream OpenError() => Open(Console.OpenStandardError, Console.IsErrorRedirected);

    /// <summary>Opens the keyboard. Call it only if standard input is not redirected.</summary>
    public static Stream OpenInput()
    {
        Console.InputEncoding = Encoding.Unicode;
        return AsUtf8(new Keyboard(Console.OpenStandardInput()));
    }

    /// <summary>Wraps a UTF-16 stream as UTF-8. An incomplete character is buffered until its remaining bytes arrive.</summary>
    public static Stream AsUtf8(Stream console) => Encoding.CreateTranscodingStream(console, Encoding.Unicode, Utf8, leaveOpen: true);

    /// <summary>
    /// Opens an output stream. With <c>Encoding.Unicode</c>, .NET opens the console for UTF-16 and leaves its code page alone.
    /// </summary>
    private static Stream Open(Func<Stream> open, bool isRedirected)
    {
        if (isRedirected)
            return open();

        Console.OutputEncoding = Encoding.Unicode;
        return AsUtf8(open());
    }

    /// <summary>
    /// Console input that ends at a line starting with Ctrl-Z. The console does that itself only for reads in its code page,
    /// not for UTF-16 reads.
    /// </summary>
    internal sealed class Keyboard(Stream console) : OneWayStream
    {
        public override bool CanRead => true;

        public override int Read(byte[] buffer, int offset, int count)
        {
            var read = console.Read(buffer, offset, count);
            return buffer.AsSpan(offset, read) is [0x1a, 0, ..] ? 0 : read;
        }
    }
}
