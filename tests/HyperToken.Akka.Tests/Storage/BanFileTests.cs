using System.Text.Json;
using HyperToken.Overlay.Identity;
using HyperToken.Storage;

namespace HyperToken.Tests.Storage;

public sealed class BanFileTests : LiveTestKit
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly PeerId Stranger = PeerId.Derive(7, 7);

    private readonly string _folder = Directory.CreateTempSubdirectory("hypertoken-").FullName;

    private string BansPath => Path.Combine(_folder, "bans");

    [Theory]
    [InlineData("")]
    [InlineData("ID 2999-01-01T00:00:00Z\n")]
    [InlineData("ID 2999-01-01T00:\nend\n")]
    [InlineData("somebody 2999-01-01T00:00:00Z\nend\n")]
    [InlineData("\0\0\0\0")]
    public async Task A_damaged_file_should_stop_the_start_and_stay_as_it_is(string content)
    {
        content = content.Replace("ID", $"{Stranger}");
        await File.WriteAllTextAsync(BansPath, content);

        var refusal = await Assert.ThrowsAsync<BanFileException>(() => StartWithFileAsync(0));

        Assert.Contains($"{BansPath} is damaged", refusal.Message);
        Assert.Equal(content, await File.ReadAllTextAsync(BansPath));
    }

    [Fact]
    public async Task A_ban_that_has_ended_meanwhile_should_not_return()
    {
        await File.WriteAllTextAsync(BansPath, $"{PeerId.Derive(7, 8)} 2001-01-01T00:00:00Z\r\n{Stranger} 2999-01-01T00:00:00Z\r\nend\r\n");

        Assert.Equal([Stranger], await BansOfAsync(await StartWithFileAsync(0)));
    }

    [Fact]
    public async Task Peers_with_one_file_should_keep_each_others_bans()
    {
        HyperTokenPeer[] peers = [await StartWithFileAsync(0), await StartWithFileAsync(1)];
        PeerId[] banned = [.. Enumerable.Range(0, 200).Select(index => PeerId.Derive(8, (ulong)index))];

        await Task.WhenAll(banned.Select((id, index) => peers[index % 2].BanAsync(id, Hour)));

        Assert.Equal(banned.ToHashSet(), (await BansOfAsync(await StartWithFileAsync(2))).ToHashSet());
    }

    [Fact]
    public async Task A_ban_that_cannot_be_saved_should_hold_and_say_so()
    {
        var peer = await StartWithFileAsync(0);
        Directory.CreateDirectory(BansPath);

        var failure = await Assert.ThrowsAsync<BanFileException>(() => peer.BanAsync(Stranger, Hour));

        Assert.Contains("holds only until this peer stops", failure.Message);
        Assert.Equal([Stranger], await BansOfAsync(peer));
    }

    [Fact]
    public async Task Off_should_write_no_file_beside_the_key()
    {
        using var keys = KeyFile.LoadOrCreate(Path.Combine(_folder, "peer.key"));
        await using var peer = await Extension.StartPeerAsync(
            new PeerOptions { Keys = keys, Settings = SystemSettingsWith("hypertoken.bans-file = off") });

        await peer.BanAsync(Stranger, Hour);

        Assert.Single(Directory.GetFiles(_folder));
        Assert.False(File.Exists(BanFile.Off));
    }

    protected override void AfterAll()
    {
        Directory.Delete(_folder, recursive: true);
        base.AfterAll();
    }

    private static async Task<PeerId[]> BansOfAsync(HyperTokenPeer peer) =>
        [.. (await peer.InspectAsync()).Validation.Bans.Select(ban => ban.Peer)];

    private Task<HyperTokenPeer> StartWithFileAsync(int index) =>
        StartPeerAsync(index, settings: SystemSettingsWith($"hypertoken.bans-file = {JsonSerializer.Serialize(BansPath)}"));
}
