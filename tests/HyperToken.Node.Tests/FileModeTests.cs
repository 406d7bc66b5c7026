using System.Runtime.Versioning;
using HyperToken.Node.Peer.FileTransfer;
using HyperToken.Node.Tests.Simulate;

namespace HyperToken.Node.Tests;

/// <summary>Only their owner has access to the files with users' data. The usual umask, 022, would let everybody read them.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class FileModeTests
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode PrivateFolder = OwnerOnly | UnixFileMode.UserExecute;
    private const UnixFileMode PublicFolder = PrivateFolder | UnixFileMode.OtherRead | UnixFileMode.OtherExecute;

    private static readonly string[] DataFiles =
        ["claims.db", "claims.db-shm", "claims.db-wal", "log.db", "log.db-lock", "log.db-shm", "log.db-wal"];

    [UnixFact]
    public async Task New_log_and_claims_files_should_be_private()
    {
        using var folder = new TemporaryFolder();

        await AssertRelayKeepsPrivateAsync(folder.Path);
    }

    [UnixFact]
    public async Task The_files_and_the_room_folder_of_an_earlier_version_should_become_private()
    {
        using var files = new ReleasedFiles("9c241c00");
        File.SetUnixFileMode(files.PathOf("rooms"), PublicFolder);
        foreach (var path in DataFiles.Select(files.PathOf).Where(File.Exists))
            File.SetUnixFileMode(path, OwnerOnly | UnixFileMode.GroupRead | UnixFileMode.OtherRead);

        await AssertRelayKeepsPrivateAsync(files.PathOf(""));
    }

    [UnixFact]
    public async Task A_public_folder_with_other_folders_in_it_should_be_refused_for_rooms_and_keep_its_mode()
    {
        using var folder = new TemporaryFolder();
        Directory.CreateDirectory(Path.Combine(folder.Path, "wwwroot"));
        File.SetUnixFileMode(folder.Path, PublicFolder);

        var refusal = await Verb.RefusalOfAsync("relay", "--listen", "127.0.0.1:0", "--room-folder", folder.Path).WaitAsync(Poll.Timeout);

        Assert.Contains($"chmod 700 {folder.Path}", refusal);
        Assert.Equal(PublicFolder, File.GetUnixFileMode(folder.Path));
    }

    [UnixFact]
    public async Task A_file_that_is_no_log_should_keep_its_mode()
    {
        using var file = new TemporaryFile("The notes of somebody who has named the wrong file.");
        File.SetUnixFileMode(file.Path, OwnerOnly | UnixFileMode.OtherRead);

        var run = await Verb.RunAsync("peer", "--listen", "127.0.0.1:0", "--message-log", file.Path);

        Assert.Contains("it holds something else", run.Error);
        Assert.Equal(OwnerOnly | UnixFileMode.OtherRead, File.GetUnixFileMode(file.Path));
    }

    [UnixFact]
    public void A_received_file_should_be_private()
    {
        using var folder = new TemporaryFolder();

        var saved = DownloadFolder.Open(folder.Path).Save("contract.txt", "signed"u8.ToArray());

        Assert.Equal(OwnerOnly, File.GetUnixFileMode(saved));
    }

    private static async Task AssertRelayKeepsPrivateAsync(string folder)
    {
        using var relay = await RunningNode.StartAsync(
            "relay", "--key", PathOf("peer.key"), "--claims", PathOf("claims.db"), "--message-log", PathOf("log.db"),
            "--room-folder", PathOf("rooms"));

        Assert.All(DataFiles, name => Assert.Equal(OwnerOnly, File.GetUnixFileMode(PathOf(name))));
        Assert.Equal(PrivateFolder, File.GetUnixFileMode(PathOf("rooms")));

        string PathOf(string name) => Path.Combine(folder, name);
    }
}
