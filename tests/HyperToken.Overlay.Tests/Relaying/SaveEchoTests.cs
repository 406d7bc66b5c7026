namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>A page hears that its writes are saved only when a folder has them.</summary>
public sealed class SaveEchoTests
{
    private const string Code = "GAME";

    private readonly RoomWorld _world = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_echo_should_wait_for_a_disk_that_hangs(bool isAtOwnRelay)
    {
        var folder = new VirtualFolder();
        _world.StartAll(folder);
        var relay = isAtOwnRelay ? _world.Relays[0] : _world.Network.Start(9);
        _world.Settle();
        var page = _world.Enter(Code, RoomWorld.Long, relay);
        folder.Hangs = true;
        page.Write("score", "41");
        page.Client.RequestSave();

        _world.Network.RunFor(TimeSpan.FromSeconds(20));
        Assert.False(page.IsSaved);

        folder.Hangs = false;
        _world.Network.RunFor(TimeSpan.FromSeconds(30));
        page.Client.RequestSave();
        _world.Network.RunFor(TimeSpan.FromSeconds(30));
        Assert.True(page.IsSaved);
        Assert.Equal("score=41", VirtualPage.Format(folder.Files[Code].Entries));
    }

    [Fact]
    public void Another_home_should_save_for_a_relay_whose_disk_is_full()
    {
        _world.StartEmpty(2);
        var page = _world.Enter(Code, RoomWorld.Long, _world.Relays[0]);
        _world.Relays[0].Folder!.IsFull = true;
        page.Write("score", "41");
        page.Client.RequestSave();

        _world.Network.RunFor(TimeSpan.FromSeconds(20));

        Assert.True(page.IsSaved);
        Assert.Equal("score=41", VirtualPage.Format(_world.Relays[1].Folder!.Files[Code].Entries));
    }
}
