using System.Threading.Channels;
using Akka.Actor;
using HyperToken.Overlay;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;
using HyperToken.Transport;

namespace HyperToken.Tests.Faults;

/// <summary>Progress reports for large broadcasts. The test plays the peer that takes them over.</summary>
public sealed class BroadcastProgressTests : FaultTestKit
{
    private static readonly byte[] Film = new byte[40_000];

    public BroadcastProgressTests()
        : base("hypertoken.broadcast.tree { min-timeout = 20 s, max-timeout = 20 s, unknown-timeout = 20 s }")
    {
    }

    [Fact]
    public async Task Each_part_that_another_peer_takes_over_should_be_reported_until_it_has_all()
    {
        var peer = await StartPeerAsync(0);
        var link = await IntroduceSilentAsync(peer);
        var reports = new Reports();
        var broadcast = peer.BroadcastAsync("film", Film, reports);
        foreach (var bytes in (int[])[13_334, 26_668, 40_000])
        {
            Assert.False(broadcast.IsCompleted);
            await TakeOverAsync(link);
            Assert.Equal(new BroadcastProgress(bytes, Film.Length), await reports.NextAsync());
        }

        Assert.Equal(1, (await broadcast.WaitAsync(WaitTimeout)).SentTo);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public async Task A_small_message_should_be_reported_once_and_wait_for_nobody(int length)
    {
        var peer = await StartPeerAsync(0);
        await IntroduceSilentAsync(peer);
        var reports = new Reports();
        await peer.BroadcastAsync("line", new byte[length], reports).WaitAsync(WaitTimeout);
        Assert.Equal([new BroadcastProgress(length, length)], reports.All);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_pending_broadcast_should_fail_when_the_peer_crashes_or_stops(bool crashes)
    {
        var peer = await StartPeerAsync(0);
        var link = await IntroduceSilentAsync(peer);
        var reports = new Reports();
        var broadcast = peer.BroadcastAsync("film", Film, reports);
        await TakeOverAsync(link);
        await reports.NextAsync();
        if (crashes)
            peer.Actor.Tell(Kill.Instance);
        else
            await peer.KillAsync();

        await Assert.ThrowsAsync<PeerUnavailableException>(() => broadcast.WaitAsync(WaitTimeout));
    }

    [Fact]
    public async Task An_application_that_fails_or_takes_its_time_should_hold_up_nobody()
    {
        var peer = await StartPeerAsync(0);
        var link = await IntroduceSilentAsync(peer);
        using var mayGoOn = new ManualResetEventSlim();
        var broadcast = peer.BroadcastAsync("film", Film, new Reports(() =>
        {
            mayGoOn.Wait(WaitTimeout);
            throw new InvalidOperationException("The window is closed.");
        }));
        for (var chunk = 0; chunk < 3; chunk++)
            await TakeOverAsync(link);

        await peer.InspectAsync();
        Assert.False(broadcast.IsCompleted);
        mayGoOn.Set();
        await broadcast.WaitAsync(WaitTimeout);
    }

    [Fact]
    public async Task An_application_that_waits_no_longer_should_leave_the_message_on_its_way()
    {
        var peer = await StartPeerAsync(0);
        var link = await IntroduceSilentAsync(peer);
        using var stop = new CancellationTokenSource();
        var broadcast = peer.BroadcastAsync("film", Film, new Reports(), stop.Token);
        await TakeOverAsync(link);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => broadcast.WaitAsync(WaitTimeout));

        await TakeOverAsync(link);
        await TakeOverAsync(link);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => peer.BroadcastAsync("film", Film, new Reports(), stop.Token));
        Assert.Equal(1, (await peer.InspectAsync()).Counters.Published);
    }

    /// <summary>Acknowledges the next chunk in the silent peer's name.</summary>
    private async Task TakeOverAsync(ILink link)
    {
        var header = (await AskedSilentAsync<BroadcastFrame>()).Header;
        link.TrySend(FrameCodec.Encode(new AckFrame(header.Id, header.Height, Load: 0, Reached: 1)), Instant.Zero);
    }

    private sealed class Reports(Action? then = null) : IProgress<BroadcastProgress>
    {
        private readonly Channel<BroadcastProgress> _reports = Channel.CreateUnbounded<BroadcastProgress>();

        public IEnumerable<BroadcastProgress> All
        {
            get
            {
                while (_reports.Reader.TryRead(out var report))
                    yield return report;
            }
        }

        public void Report(BroadcastProgress value)
        {
            _reports.Writer.TryWrite(value);
            then?.Invoke();
        }

        public Task<BroadcastProgress> NextAsync() => _reports.Reader.ReadAsync().AsTask().WaitAsync(WaitTimeout);
    }
}
