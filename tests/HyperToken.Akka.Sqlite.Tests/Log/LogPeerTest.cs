using System.Text;
using System.Threading.Channels;
using Akka.Actor;
using HyperToken.Overlay.Broadcast;
using HyperToken.Sqlite.Log;

namespace HyperToken.Sqlite.Tests;

/// <summary>Starts peers with and without log files in one actor system.</summary>
public abstract class LogPeerTest : LogFileTest, IAsyncLifetime
{
    private readonly List<HyperTokenPeer> _peers = [];

    protected ActorSystem Actors { get; } = ActorSystem.Create("test", $"akka.loglevel = ERROR\n{LongTimeouts.Queries}");

    protected long? FileBudget { get; set; }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Actors.Terminate();
        await Task.WhenAll(_peers.Select(peer => peer.Log.Closed));
    }

    protected static async Task PublishAsync(HyperTokenPeer peer, params string[] texts)
    {
        foreach (var text in texts)
            await peer.BroadcastAsync("line", Encoding.UTF8.GetBytes(text));
    }

    protected static async Task StopAsync(HyperTokenPeer peer)
    {
        await peer.LeaveAsync();
        await peer.Log.Closed;
    }

    protected static string TextOf(EnvelopeBody message) => Encoding.UTF8.GetString(message.Payload.Span);

    /// <summary>Begins a named subscription. Repetitions and gaps show in the texts.</summary>
    protected static async Task<ChannelReader<string>> SubscribeAsync(HyperTokenPeer peer, SubscriptionStart start, string name = "billing")
    {
        var heard = Channel.CreateUnbounded<string>();
        await peer.SubscribeNamedAsync(
            name,
            start,
            each => heard.Writer.WriteAsync(TextOf(each.Message) + (each.MayBeRepeated ? " again" : "")).AsTask(),
            gap => heard.Writer.TryWrite($"{gap}"));
        return heard;
    }

    protected static async Task ExpectAsync(ChannelReader<string> heard, params string[] texts)
    {
        foreach (var text in texts)
            Assert.Equal(text, await heard.ReadAsync().AsTask().WaitAsync(Poll.Timeout));
    }

    protected async Task<HyperTokenPeer> StartAsync(string? file, params HyperTokenPeer[] others)
    {
        var settings = Actors.HyperToken().Settings;
        var log = settings.Log with { Path = file is null ? null : PathOf(file), Sync = false };
        log = log with { KeepBytes = FileBudget ?? log.KeepBytes };
        var peer = await Actors.HyperToken().StartPeerAsync(new PeerOptions { Settings = settings with { Log = log } });
        _peers.Add(peer);
        await peer.JoinAsync([.. others.Select(other => other.Contact)]);
        return peer;
    }

    /// <summary>Leaves the messages of a stopped publisher in a file and in no peer's memory, so repair cannot deliver them.</summary>
    protected async Task ArchiveAsync(string file, params string[] texts)
    {
        var archive = await StartAsync(file);
        var publisher = await StartAsync(file: null, archive);
        foreach (var text in texts)
            await publisher.BroadcastStoredAsync("line", Encoding.UTF8.GetBytes(text), copies: 1, Poll.Timeout);

        await StopAsync(publisher);
        await StopAsync(archive);
    }

    protected async Task<List<string>> KeptInAsync(string file)
    {
        var texts = new List<string>();
        await new LogFileReader(PathOf(file), DateTimeOffset.UnixEpoch, (message, _) => texts.Add(TextOf(message)), Warnings.Add)
            .ReadAsync(follows: false, default);
        return texts;
    }

    protected Task UntilKeptAsync(string file, params string[] texts) =>
        Poll.UntilAsync(async () => texts.SequenceEqual(await KeptInAsync(file)), $"the file '{file}' has all messages");

    protected sealed class LateClock(TimeSpan behind) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() - behind;
    }
}
