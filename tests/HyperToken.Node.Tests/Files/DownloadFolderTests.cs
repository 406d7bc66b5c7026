using System.CommandLine;
using HyperToken.Node.Peer.FileTransfer;
using HyperToken.Node.Tests.Simulate;

namespace HyperToken.Node.Tests.Files;

public sealed class DownloadFolderTests : IDisposable
{
    private readonly TemporaryFolder _temporary = new();

    public void Dispose() => _temporary.Dispose();

    [Fact]
    public async Task Files_of_the_same_name_should_get_numbers_and_overwrite_nothing()
    {
        var folder = DownloadFolder.Open(Path.Combine(_temporary.Path, "new"));
        var paths = await Task.WhenAll(
            Enumerable.Range(0, 4).Select(index => Task.Run(() => folder.Save("../film.mp4", new byte[] { (byte)index }))));

        Assert.Equal(["film (2).mp4", "film (3).mp4", "film (4).mp4", "film.mp4"], _temporary.Files);
        Assert.Equal([0, 1, 2, 3], paths.Select(path => File.ReadAllBytes(path).Single()));
    }

    [Fact]
    public void A_folder_at_its_limit_should_refuse_files_until_some_are_removed()
    {
        var earlier = DownloadFolder.Open(_temporary.Path).Save("earlier", new byte[10_000]);
        var folder = OpenBy("--save-files", _temporary.Path, "--save-limit", "20 KB");
        folder.Save("fits", new byte[10_000]);

        Assert.Contains("--save-limit", Assert.Throws<IOException>(() => folder.Save("empty", default)).Message);
        File.Delete(earlier);
        folder.Save("later", new byte[10_000]);
        Assert.Equal(["fits", "later"], _temporary.Files);
    }

    [Theory]
    [InlineData(1_000_000, 50_000)]
    [InlineData(1_000_000_000_000, 1_000_000_000)]
    public void The_end_of_the_disk_should_stay_free(long total, long reserve)
    {
        var folder = new DownloadFolder(
            _temporary.Path, new FolderQuota(_temporary.Path, null) { GetDiskSpace = _ => (total, reserve + 5000) });

        Assert.Contains("would stay free", Assert.Throws<IOException>(() => folder.Save("large", new byte[5001])).Message);
        folder.Save("fits", new byte[5000]);
        Assert.Equal(["fits"], _temporary.Files);
    }

    [Fact]
    public void A_folder_that_cannot_be_used_should_be_refused_at_once()
    {
        var file = Path.Combine(_temporary.Path, "file");
        File.WriteAllText(file, "");
        Assert.Contains("--save-files", Assert.Throws<UsageException>(() => DownloadFolder.Open(file)).Message);
    }

    private static DownloadFolder OpenBy(params string[] arguments)
    {
        var options = new FileTransferOptions();
        var command = new Command("peer");
        foreach (var option in options.All)
            command.Options.Add(option);

        return options.OpenFolder(command.Parse(arguments))!;
    }
}
