using System.Text;
using HyperToken.Node.Peer.FileTransfer;

namespace HyperToken.Node.Tests.Files;

public sealed class SafeFileNameTests
{
    [Theory]
    [InlineData("film.mp4", "film.mp4")]
    [InlineData("Füße 1.txt", "Füße 1.txt")]
    [InlineData("../../etc/passwd", "passwd")]
    [InlineData(@"C:\Windows\win.ini", "win.ini")]
    [InlineData(".bashrc", "bashrc")]
    [InlineData("a\u001b[2J\nb.txt", "a_[2J_b.txt")]
    [InlineData("cod\u202etxt.exe", "cod_txt.exe")]
    [InlineData("what?.txt ", "what_.txt")]
    [InlineData("x:stream", "x_stream")]
    [InlineData("con", "_con")]
    [InlineData("COM1.tar.gz", "_COM1.tar.gz")]
    [InlineData("console.txt", "console.txt")]
    [InlineData("..", "file")]
    [InlineData("folder/", "file")]
    [InlineData("", "file")]
    public void A_name_should_have_no_path_and_no_meaning_to_any_system(string told, string safe) =>
        Assert.Equal(safe, SafeFileName.Of(told));

    [Theory]
    [InlineData("x")]
    [InlineData("ü")]
    [InlineData("🎬")]
    public void A_name_that_is_too_long_should_keep_its_extension(string character)
    {
        var name = SafeFileName.Of(string.Concat(Enumerable.Repeat(character, 250)) + ".mp4");
        Assert.EndsWith(character + ".mp4", name, StringComparison.Ordinal);
        Assert.InRange(Encoding.UTF8.GetByteCount(name), 230, 240);
    }
}
