using System.Text;
using HyperToken.Node.Streams;

namespace HyperToken.Node.Tests.Streams;

/// <summary>A stream of UTF-16 stands for the console.</summary>
public sealed class WindowsConsoleTests
{
    private const string Text = "süß, 茶 and 🍵\r\n";

    [Fact]
    public void Text_should_reach_the_console_at_once_even_if_writes_cut_its_characters()
    {
        using var console = new MemoryStream();
        using var output = WindowsConsole.AsUtf8(console);
        foreach (var each in Encoding.UTF8.GetBytes(Text))
            output.Write([each]);

        Assert.Equal(Text, Encoding.Unicode.GetString(console.ToArray()));
    }

    [Theory]
    [InlineData(Text, Text)]
    [InlineData("\u001a\r\n", "")]
    public void Typed_text_should_arrive_in_UTF8_until_Ctrl_Z(string typed, string read)
    {
        using var console = new MemoryStream(Encoding.Unicode.GetBytes(typed));
        using var input = new StreamReader(WindowsConsole.AsUtf8(new WindowsConsole.Keyboard(console)));
        Assert.Equal(read, input.ReadToEnd());
    }
}
