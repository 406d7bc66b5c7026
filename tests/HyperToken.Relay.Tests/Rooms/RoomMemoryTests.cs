using HyperToken.Relay.Clients;
using HyperToken.Relay.Rooms;
using HyperToken.Relay.Tests.Clients;

namespace HyperToken.Relay.Tests.Rooms;

/// <summary>A running relay whose memory has space for only one kept room.</summary>
public sealed class RoomMemoryTests : IDisposable
{
    // Kept states may use half of the memory, and a character takes two bytes, so one text needs about 85 % of the space.
    private static readonly ClientSettings Small = TestRelay.Relaxed with { Relay = new() { Rooms = new() { MaxBytes = 240_000 } } };
    private static readonly string Text = new('x', 50_000);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    [Fact]
    public async Task A_relay_with_a_folder_keeps_more_rooms_than_fit_into_its_memory()
    {
        await using var relay = await TestRelay.StartAsync(Small with { RoomFolder = _folder.FullName });
        Assert.True(await TryKeepAsync(relay, "first"));

        // The first room leaves the memory only once it is saved.
        await Poll.UntilAsync(() => TryKeepAsync(relay, "second"), "the relay accepts the state of a second room");

        await Poll.UntilAsync(() => _folder.GetFiles("*.room").Length == 2, "both rooms are on disk");
        await using var first = await relay.Peer.JoinRoomAsync("first");
        Assert.Equal(Text, first.Get<string>("text"));
    }

    [Fact]
    public async Task A_relay_warns_before_it_refuses_a_write()
    {
        await using var relay = await TestRelay.StartAsync(Small, config: RecordedLog.Config);
        var log = RecordedLog.Start(relay.Peer.Extension.System);
        Assert.True(await TryKeepAsync(relay, "first"));

        await log.WaitForTextAsync("hypertoken.relay.room.memory");

        Assert.False(await TryKeepAsync(relay, "second"));
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private static async Task<bool> TryKeepAsync(TestRelay relay, string name)
    {
        await using var writer = await relay.Peer.JoinRoomAsync(name, new() { KeepState = TimeSpan.FromHours(1) });
        await writer.SetAsync("text", Text);
        await using var reader = await relay.Peer.JoinRoomAsync(name);
        return reader.Get<string>("text") == Text;
    }
}
