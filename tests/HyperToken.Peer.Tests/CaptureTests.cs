using System.Net;
using System.Net.Sockets;
using System.Text;
using HyperToken.Overlay.Peer;

namespace HyperToken.Online.Tests;

/// <summary>Without the links' own encryption, a capture of what a server sends shows all that this server can read.</summary>
public sealed class CaptureTests() : OnlineTestKit("hypertoken.link.encryption = off")
{
    [Theory]
    [InlineData(1)]
    [InlineData(5_000)]
    public async Task A_server_between_two_laptops_should_see_their_broadcasts_but_nothing_that_they_tell_each_other(int repeats)
    {
        var port = Ports.Free();
        using var capture = new Capture(port);
        await using var server = await ConnectAsync(new() { Listen = $"127.0.0.1:{port}", Advertise = $"ws://{capture.Endpoint}" });
        await using var ann = await StartLaptopAsync(server);
        await using var ben = await StartLaptopAsync(server);
        using var news = ben.Subscribe<string>("news", TestActor);
        using var notes = ben.Subscribe<string>("secret-type", TestActor);
        ben.Answer<string, string>("secret-type", (_, _) => Repeat("secret answer "));

        await ann.BroadcastAsync("news", "public news");
        await ExpectMsgAsync<Received<string>>(received => received.Message == "public news");
        Assert.Equal(SendOutcome.Delivered, await ann.SendAsync(ben.Id, "secret-type", Repeat("secret note ")));
        await ExpectMsgAsync<Received<string>>(received => received.Message == Repeat("secret note "));
        Assert.Equal(Repeat("secret answer "), await ann.AskAsync<string>(ben.Id, "secret-type", Repeat("secret request ")));

        Assert.Contains("public news", capture.Text, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", capture.Text, StringComparison.Ordinal);

        string Repeat(string text) => string.Concat(Enumerable.Repeat(text, repeats));
    }

    /// <summary>A proxy that records what a server sends. A WebSocket masks only the other direction.</summary>
    private sealed class Capture : IDisposable
    {
        private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
        private readonly StringBuilder _text = new();

        public Capture(int serverPort)
        {
            _listener.Start();
            _ = AcceptAsync(serverPort);
        }

        public EndPoint Endpoint => _listener.LocalEndpoint;

        public string Text
        {
            get
            {
                lock (_text)
                    return _text.ToString();
            }
        }

        public void Dispose() => _listener.Dispose();

        private async Task AcceptAsync(int serverPort)
        {
            while (true)
                _ = ForwardAsync(await _listener.AcceptTcpClientAsync(), serverPort);
        }

        private async Task ForwardAsync(TcpClient caller, int serverPort)
        {
            using var closing = caller;
            using var server = new TcpClient();
            await server.ConnectAsync(IPAddress.Loopback, serverPort);
            await Task.WhenAny(caller.GetStream().CopyToAsync(server.GetStream()), RecordAsync(server.GetStream(), caller.GetStream()));
        }

        private async Task RecordAsync(Stream from, Stream to)
        {
            var buffer = new byte[64 << 10];
            while (await from.ReadAsync(buffer) is > 0 and var count)
            {
                lock (_text)
                    _text.Append(Encoding.Latin1.GetString(buffer, 0, count));

                await to.WriteAsync(buffer.AsMemory(0, count));
            }
        }
    }
}
