using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using System.Threading.Channels;
using Akka.Actor;
using HyperToken.Common.UserInput;
using HyperToken.Messaging.Payloads;
using HyperToken.Node.MessageLog;
using HyperToken.Node.Reporting;
using HyperToken.Node.Tests.Simulate;
using HyperToken.Relay.Overlay;
using HyperToken.Topics;

namespace HyperToken.Node.Tests;

/// <summary>The verb <c>log</c>, beside a peer that runs.</summary>
[Collection("networks")]
public sealed class LogVerbTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private string LogPath => Path.Combine(_folder.Path, "log.db");

    private string Setting => $"hypertoken.log.path = \"{LogPath.Replace('\\', '/')}\"";

    [Fact]
    public async Task Messages_should_be_printed_as_harmless_text_or_as_json()
    {
        using var system = ActorSystem.Create("test", Setting);
        var peer = await StartAsync(system, "Grüße\u001b[2J\nforged");
        var topics = await HyperTokenTopics.StartAsync(peer);
        await peer.BroadcastAsync("photo\a", new byte[] { 0xFF, 0xD8 });
        var ids = Channel.CreateUnbounded<string>();
        await topics.HandleAsync<byte[]>(">", new(), (each, stop) => ids.Writer.WriteAsync(each.Id, stop).AsTask());
        await topics.PublishAsync("orders", "tea"u8.ToArray());
        await topics.PublishAsync("prices", "7"u8.ToArray());
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var (order, price) = (await ids.Reader.ReadAsync(timeout.Token), await ids.Reader.ReadAsync(timeout.Token));

        Assert.Equal(
            ["#1 line: Grüße·[2J·forged", "#2 photo·: (2 bytes, not text)", $"#3/{order} orders: tea", $"#4/{price} prices: 7"],
            (await LinesAsync(LogPath)).Select(line => line.Split($"Z {peer.Id.ShortId} ")[1]));

        var events = (await LinesAsync(LogPath, "--json")).Select(line => JsonSerializer.Deserialize<JsonElement>(line)).ToArray();
        Assert.Equal("Grüße\u001b[2J\nforged", events[0].GetProperty("text").GetString());
        Assert.Equal([0xFF, 0xD8], events[1].GetProperty("base64").GetBytesFromBase64());
        Assert.Equal(order, events[2].GetProperty("id").GetString());
        Assert.Equal(
            "event at from number id type topic manifest text time",
            string.Join(' ', events[2].EnumerateObject().Select(field => field.Name)));

        using var config = new TemporaryFile(Setting);
        Assert.EndsWith("orders: tea", Assert.Single(await LinesAsync("--config", config.Path, "--topic", "orders", "--since", "1h")));
        Assert.Contains(
            "keeps no message since 2999-01-01T00:00:00.000Z", (await Verb.RunAsync("log", LogPath, "--since", "2999-01-01")).Error);
    }

    [Fact]
    public async Task The_type_of_a_Hyperion_object_should_be_named()
    {
        using var system = ActorSystem.Create("test", Setting);
        var peer = await StartAsync(system);
        byte[] content = [22, 0, 0, 0, 255, 16, 0, 0, 0, .. "Shop.Order, Shop"u8, 0];
        await peer.BroadcastAsync(TopicMessage.MessageType, new TopicMessage("orders", 7413, "", content, Sender: "").ToPayload());

        Assert.EndsWith("orders: (Shop.Order, 26 bytes, not text)", Assert.Single(await LinesAsync(LogPath)));
        var shown = JsonSerializer.Deserialize<JsonElement>(Assert.Single(await LinesAsync(LogPath, "--json")));
        Assert.Equal("Shop.Order", shown.GetProperty("objectType").GetString());
        Assert.Equal(content, shown.GetProperty("base64").GetBytesFromBase64());
    }

    [Fact]
    public async Task Following_should_go_on_over_a_restart_of_the_peer()
    {
        using var system = ActorSystem.Create("test", Setting);
        var peer = await StartAsync(system, "one");
        using var output = new WatchedWriter();
        using var stop = new CancellationTokenSource();
        var run = new LogRun(topic: null, new EventWriter(output, isJson: false), output)
            .RunAsync(LogPath, since: null, follows: true, stop.Token);
        await output.ShowsAsync("one");
        await peer.LeaveAsync();
        await peer.Log.Closed;
        await StartAsync(system, "two", "three");
        await output.ShowsAsync("three");

        await stop.CancelAsync();
        Assert.Equal(ExitCode.Success, await run);
        Assert.Equal(["one", "two", "three"], output.ToString().Trim().Split('\n').Select(line => line.Split(' ')[^1]));
    }

    [Fact]
    public async Task A_damaged_row_should_be_left_out_and_fail_the_command()
    {
        using (var system = ActorSystem.Create("test", Setting))
            await StartAsync(system, "pay Bob", "pay Carol");

        var bytes = await File.ReadAllBytesAsync(LogPath);
        bytes[bytes.AsSpan().IndexOf("pay Bob"u8)] ^= 1;
        await File.WriteAllBytesAsync(LogPath, bytes);

        var (exitCode, output, error) = await Verb.RunAsync("log", LogPath);
        Assert.Equal(ExitCode.Failure, exitCode);
        Assert.EndsWith("pay Carol", Assert.Single(output.Trim().Split('\n')));
        Assert.Contains("damaged row", error);
    }

    [Fact]
    public async Task Wrong_usage_should_be_refused_and_create_no_file()
    {
        using TemporaryFile letter = new("Dear Bob"), empty = new("");
        Assert.Contains("log needs a FILE", await Verb.RefusalOfAsync("log"));
        Assert.Contains("'--folow' is not an option", await Verb.RefusalOfAsync("log", "--folow"));
        Assert.Contains("it does not exist", await Verb.RefusalOfAsync("log", LogPath));
        Assert.Contains("it is a folder", await Verb.RefusalOfAsync("log", _folder.Path));
        Assert.Contains("it holds something else", await Verb.RefusalOfAsync("log", letter.Path));
        Assert.Contains("it is empty", await Verb.RefusalOfAsync("log", empty.Path));
        Assert.Contains("--since is '01/02/2030'; allowed", await Verb.RefusalOfAsync("log", LogPath, "--since", "01/02/2030"));
        Assert.Empty(_folder.Files);
    }

    [Fact]
    public async Task Verbs_with_helper_peers_should_not_open_the_configured_file()
    {
        using var config = new TemporaryFile($"{Setting}\n{LongTimeouts.Sockets}");
        using var up = await NodeProcess.RunAsync(["hello"], "up", "--peers", "3", "--config", config.Path);
        Assert.Equal(ExitCode.Success, up.ExitCode);

        using var system = ActorSystem.Create("network", LongTimeouts.Sockets);
        await using var listener = await OverlayListener.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        var peer = await system.HyperToken().StartPeerAsync(new PeerOptions { Address = $"ws://{listener.Endpoint}" });
        listener.Serve(peer);
        await peer.JoinAsync();

        // The only keeper has no file for claims.
        Assert.Equal(
            ExitCode.Undecided, (await Verb.RunAsync("find", "coin17", $"--join={listener.Endpoint}", "--config", config.Path)).ExitCode);
        Assert.Empty(_folder.Files);
    }

    [Theory]
    [InlineData("0s", "2030-01-31T12:00Z")]
    [InlineData("90 min", "2030-01-31T10:30Z")]
    [InlineData("999999d", "1970-01-01T00:00Z")]
    [InlineData("2030-01-30", "2030-01-30T00:00Z")]
    [InlineData("2030-01-30 08:15:07+01:00", "2030-01-30T07:15:07Z")]
    [InlineData("2030-01-30T08:15:00.123Z", "2030-01-30T08:15:00.123Z")]
    public void Since_should_be_an_age_or_a_time(string text, string time) =>
        Assert.Equal(
            DateTimeOffset.Parse(time, CultureInfo.InvariantCulture),
            PastTime.TryParse(text, new DateTimeOffset(2030, 1, 31, 12, 0, 0, TimeSpan.Zero)));

    public void Dispose() => _folder.Dispose();

    private static async Task<HyperTokenPeer> StartAsync(ActorSystem system, params string[] lines)
    {
        var peer = await system.HyperToken().StartPeerAsync();
        await peer.JoinAsync();
        foreach (var line in lines)
            await peer.BroadcastAsync("line", Encoding.UTF8.GetBytes(line));

        return peer;
    }

    private static async Task<string[]> LinesAsync(params string[] arguments)
    {
        var (exitCode, output, error) = await Verb.RunAsync(["log", .. arguments]);
        Assert.Equal((ExitCode.Success, ""), (exitCode, error));
        return output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
