using System.Buffers.Binary;

namespace HyperToken.EndToEnd.Tests;

/// <summary>A peer does not start on files that its disk has failed to flush.</summary>
public sealed class FailedFlushTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hypertoken-").FullName;
    private readonly BadDisk _disk = new();

    [BadDiskFact]
    public async Task A_key_that_could_not_be_flushed_should_not_be_used()
    {
        await AssertRefusedAsync(DiskFault.Fails, "--key", $"{_folder}/peer.key");
        Assert.Empty(Directory.GetFiles(_folder));
    }

    [BadDiskFact]
    public Task A_rename_should_be_followed_by_a_flush_of_its_folder() =>
        AssertRefusedAsync(DiskFault.FailsForFolders, "--key", $"{_folder}/peer.key");

    [BadDiskFact]
    public async Task A_rescue_should_keep_its_pages_if_it_cannot_flush()
    {
        const int HeaderBytes = 32, FrameHeaderBytes = 24, PageBytes = 8192;
        var rescue = new byte[HeaderBytes + FrameHeaderBytes + PageBytes];
        BinaryPrimitives.WriteInt32BigEndian(rescue.AsSpan(8), PageBytes);
        BinaryPrimitives.WriteInt32BigEndian(rescue.AsSpan(HeaderBytes), 1);
        await File.WriteAllBytesAsync($"{_folder}/log.db", new byte[PageBytes]);
        await File.WriteAllBytesAsync($"{_folder}/log.db-rescue", rescue);

        await AssertRefusedAsync(DiskFault.Fails, "--message-log", $"{_folder}/log.db");
        Assert.Equal(rescue, await File.ReadAllBytesAsync($"{_folder}/log.db-rescue"));
    }

    public void Dispose()
    {
        _disk.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task AssertRefusedAsync(DiskFault fault, params string[] options)
    {
        _disk.Begin(fault);
        using var peer = NodeProcess.StartOn(_disk.CommandPrefix, ["peer", "--listen", "127.0.0.1:0", .. options]);

        await Assert.ThrowsAsync<InvalidOperationException>(peer.ReadyAsync);
        Assert.NotEqual(0, await peer.ExitCodeAsync());
        Assert.Contains("could not be flushed to its disk", peer.Error);
    }
}
