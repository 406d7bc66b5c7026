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

        KeepAsking(page, seconds: 20);
        Assert.Equal(0, page.SaveEchoes);

        folder.Hangs = false;
        KeepAsking(page, seconds: 60);
        Assert.NotEqual(0, page.SaveEchoes);
        Assert.Equal("score=41", VirtualPage.Format(folder.Files[Code].Entries));
    }

    [Fact]
    public void Another_home_should_save_for_a_relay_whose_disk_is_full()
    {
        _world.StartEmpty(2);
        var page = _world.Enter(Code, RoomWorld.Long, _world.Relays[0]);
        _world.Relays[0].Folder!.IsFull = true;
        page.Write("score", "41");

        KeepAsking(page, seconds: 20);

        Assert.NotEqual(0, page.SaveEchoes);
        Assert.Equal("score=41", VirtualPage.Format(_world.Relays[1].Folder!.Files[Code].Entries));
    }

    /// <summary>Asks once a second until an echo has returned, as <c>hypertoken.js</c> does.</summary>
    private void KeepAsking(VirtualPage page, int seconds)
    {
        for (var step = 0; step < 10 * seconds && page.SaveEchoes == 0; step++)
        {
            if (step % 10 == 0)
                page.AskIfSaved();

            _world.Network.RunFor(TimeSpan.FromMilliseconds(100));
        }
    }
}
