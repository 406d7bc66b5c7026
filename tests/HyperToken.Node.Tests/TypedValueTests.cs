using System.CommandLine;
using System.Net;
using HyperToken.Common.UserInput;
using HyperToken.Configuration;
using HyperToken.Node.CommandLine;
using HyperToken.Seeds;

namespace HyperToken.Node.Tests;

/// <summary>Sizes, times and addresses as people type them.</summary>
public sealed class TypedValueTests
{
    [Theory]
    [InlineData("512 KB", 512_000)]
    [InlineData("4mb", 4_000_000)]
    [InlineData("1.5 mib", 3 << 19)]
    [InlineData("2m", 2 << 20)]
    public void A_size_should_take_the_usual_units(string size, int bytes) =>
        Assert.Equal(bytes, HyperTokenSettings.Create($"hypertoken.broadcast.max-payload = {size}").Peer.Broadcast.MaxPayloadBytes);

    [Theory]
    [InlineData("1.500 kB")]
    [InlineData("4 Mb")]
    public void A_size_that_can_be_read_in_two_ways_should_be_refused(string size) =>
        Assert.Throws<HyperTokenConfigurationException>(() => HyperTokenSettings.Create($"hypertoken.broadcast.max-payload = {size}"));

    [Theory]
    [InlineData("1 min", 60)]
    [InlineData("5 sec", 5)]
    [InlineData("2 Hours", 7200)]
    [InlineData("3000", 3)]
    public void A_duration_should_take_the_usual_units(string duration, int seconds) =>
        Assert.Equal(
            seconds, HyperTokenSettings.Create($"hypertoken.maintenance.interval = {duration}").Peer.MaintenanceInterval.TotalSeconds);

    [Fact]
    public void Localhost_should_be_an_address_to_listen_at() =>
        Assert.Equal(new IPEndPoint(IPAddress.Loopback, 4100), Endpoints.TryParse("localhost:4100"));

    [Theory]
    [InlineData("ws://a:1/overlay ws://b:2/overlay", "ws://a:1/overlay ws://b:2/overlay")]
    [InlineData("ws://a:1/overlay, WSS://b/overlay,", "ws://a:1/overlay wss://b/overlay")]
    [InlineData("ws://a:1/overlay;b:2,[::1]:3", "ws://a:1/overlay ws://b:2/overlay ws://[::1]:3/overlay")]
    [InlineData("\"ws://a:1/overlay\",\"b:2\"", "ws://a:1/overlay ws://b:2/overlay")]
    [InlineData("ws://a:1/x;v=1?tags=b,c", "ws://a:1/x;v=1?tags=b,c")]
    public async Task Every_address_in_a_text_should_be_tried(string text, string addresses)
    {
        using var file = new TemporaryFile(text);

        Assert.Equal(addresses, await JoinedAsync(text));
        Assert.Equal($"ws://c:3/overlay {addresses}", await JoinedAsync($"c:3, file:{file.Path}"));
        Assert.Equal(addresses.Split(' '), await SeedSource.Parse(text).FindAsync(default));
    }

    private static async Task<string> JoinedAsync(string text)
    {
        var (command, options) = (new Command("peer"), new JoinOptions());
        options.AddTo(command);
        var found = await Task.WhenAll(options.Read(command.Parse(["--join", text])).Sources.Select(source => source.FindAsync(default)));
        return string.Join(' ', found.SelectMany(addresses => addresses));
    }
}
