using HyperToken.Node.Peer.FileTransfer;
using HyperToken.Node.Reporting;
using HyperToken.Peers;

namespace HyperToken.Node.Tests.Files;

public sealed class FileProgressTests
{
    [Fact]
    public void Programs_should_hear_of_about_every_tenth_and_of_the_end()
    {
        var lines = Report(isJson: true);
        Assert.Equal(10, lines.Length);
        Assert.StartsWith("""{"event":"fileProgress","name":"film.mp4","sent":100000,"bytes":995000,""", lines[0]);
        Assert.StartsWith("""{"event":"fileProgress","name":"film.mp4","sent":995000,"bytes":995000,""", lines[^1]);
    }

    [Fact]
    public void People_should_only_hear_of_the_end_when_it_comes_soon() => Assert.Equal(["sent film.mp4, 995 KB"], Report(isJson: false));

    [Fact]
    public void A_file_that_takes_long_should_show_how_far_it_is() =>
        Assert.Equal(["sending film.mp4: 39 % of 1000 KB"], new FileProgressEvent("film.mp4", 399_999, 1_000_000).ToLines());

    private static string[] Report(bool isJson)
    {
        const int length = 995_000;
        using var text = new CapturedText();
        var progress = new FileProgress("film.mp4", new EventWriter(text, isJson));
        for (var bytes = 10_000; bytes <= length; bytes += 10_000)
            progress.Report(new BroadcastProgress(bytes, length));

        progress.Report(new BroadcastProgress(length, length));
        return text.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
