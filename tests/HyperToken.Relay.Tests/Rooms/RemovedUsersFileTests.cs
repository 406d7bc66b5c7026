using HyperToken.Relay.Clients;
using HyperToken.Relay.Rooms;
using HyperToken.Relay.Tests.Clients;

namespace HyperToken.Relay.Tests.Rooms;

public sealed class RemovedUsersFileTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hypertoken-");

    private string FilePath => Path.Combine(_folder.FullName, "removed-users.bin");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task The_caller_learns_that_a_removal_is_not_saved_and_the_relay_keeps_trying()
    {
        await using var relay = await StartAsync();
        Directory.CreateDirectory(FilePath);

        var warning = await RemoveAsync(relay, "user-ann");

        Assert.Contains("not saved yet", warning);
        Directory.Delete(FilePath);
        await SavedAsync("user-ann");
    }

    [Fact]
    public async Task A_file_that_cannot_be_read_at_the_start_is_not_replaced_unread()
    {
        await using (var first = await StartAsync())
            await RemoveAsync(first, "user-ann");

        var exclusive = File.Open(FilePath, FileMode.Open, FileAccess.ReadWrite, FileShare.None);
        await using var relay = await StartAsync();
        Assert.Contains("not saved yet", await RemoveAsync(relay, "user-ben"));

        await exclusive.DisposeAsync();

        await SavedAsync("user-ben");
        await SavedAsync("user-ann");
    }

    [Fact]
    public async Task A_damaged_file_is_set_aside()
    {
        await File.WriteAllTextAsync(FilePath, "damaged");
        await using var relay = await StartAsync();

        await RemoveAsync(relay, "user-ann");

        await SavedAsync("user-ann");
        Assert.Single(_folder.GetFiles("removed-users.bin.*", SearchOption.AllDirectories), file => file.Directory!.Name == "set-aside");
    }

    private static Task<string?> RemoveAsync(TestRelay relay, string user) =>
        RoomExtensions.RemoveAsync(relay.Peer, user, TimeSpan.FromHours(1));

    private Task<TestRelay> StartAsync() => TestRelay.StartAsync(new ClientSettings { RoomFolder = _folder.FullName });

    private Task SavedAsync(string user) => Poll.UntilAsync(
        () => File.Exists(FilePath) && File.ReadAllText(FilePath).Contains(user, StringComparison.Ordinal), $"{user} is in the file");
}
