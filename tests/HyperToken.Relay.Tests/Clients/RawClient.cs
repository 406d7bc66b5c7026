using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using HyperToken.Relay.Clients;

namespace HyperToken.Relay.Tests.Clients;

/// <summary>A client that gives a test full control over its frames, and over when it reads.</summary>
internal sealed class RawClient : IDisposable
{
    private readonly TcpClient _connection;
    private readonly Stream _stream;

    private RawClient(TcpClient connection) => (_connection, _stream) = (connection, connection.GetStream());

    /// <summary>The first line of the answer to its handshake.</summary>
    public string Status { get; private set; } = "";

    /// <summary>The id by which other clients address it.</summary>
    public string Id { get; private set; } = "";

    /// <summary>Connects, and reads the welcome where there is one.</summary>
    public static async Task<RawClient> ConnectAsync(IPEndPoint endpoint, string headers = "")
    {
        var client = new RawClient(await OpenAsync(endpoint));
        await client.WriteAsync(
            $"GET /any HTTP/1.1\r\nHost: {endpoint}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: "
            + $"13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n{headers}\r\n");
        client.Status = await client.ReadLineAsync();
        while (await client.ReadLineAsync() != "")
        {
            // The other headers say nothing that matters here.
        }

        if (client.Status.Contains("101", StringComparison.Ordinal))
            client.Id = (await client.ReadTextAsync()).Split("\"peerId\":\"")[1].Split('"')[0];

        return client;
    }

    /// <summary>
    /// Opens a connection and sends nothing. The receive buffer is small, but holds several TCP segments: with space for
    /// less than one, the operating system retransmits with a back-off that grows to minutes.
    /// </summary>
    public static async Task<TcpClient> OpenAsync(IPEndPoint endpoint)
    {
        var connection = new TcpClient { ReceiveBufferSize = 256 << 10, NoDelay = true };
        await connection.ConnectAsync(endpoint);
        return connection;
    }

    public Task SendAsync(string text) => SendAsync(Opcode.Text, Encoding.UTF8.GetBytes(text));

    /// <summary>Sends a frame, masked with zeros.</summary>
    public async Task SendAsync(Opcode opcode, byte[] content, bool isLast = true)
    {
        var frame = new byte[8 + content.Length];
        frame[0] = (byte)((isLast ? 0x80 : 0) | (int)opcode);
        frame[1] = 0x80 | 126;
        BinaryPrimitives.WriteUInt16BigEndian(frame.AsSpan(2), (ushort)content.Length);
        content.CopyTo(frame, 8);
        await _stream.WriteAsync(content.Length < 126 ? [frame[0], (byte)(0x80 | content.Length), .. frame[4..]] : frame);
    }

    /// <summary>Reads messages until one contains a text.</summary>
    public Task<string> ReadUntilAsync(string text) => ReadOnUntilAsync(text).WaitAsync(Poll.Timeout);

    private async Task<string> ReadOnUntilAsync(string text)
    {
        while (true)
        {
            var message = await ReadTextAsync();
            if (message.Contains(text, StringComparison.Ordinal))
                return message;
        }
    }

    /// <summary>Reads a message. The relay may ping a silent client meanwhile.</summary>
    public async Task<string> ReadTextAsync()
    {
        var (opcode, content) = await ReadAsync();
        if (opcode == Opcode.Ping)
        {
            await SendAsync(Opcode.Pong, content);
            return await ReadTextAsync();
        }

        Assert.Equal(Opcode.Text, opcode);
        return Encoding.UTF8.GetString(content);
    }

    /// <summary>Reads a close frame, after whatever comes before it, and waits for the end of the connection.</summary>
    /// <remarks>Use a <see cref="FrozenClock"/>: the relay resets the connection if the reply to its close frame is late.</remarks>
    public async Task<(int Status, string Words)> ReadCloseAsync()
    {
        while (true)
        {
            var (opcode, content) = await ReadAsync();
            if (opcode != Opcode.Close)
                continue;

            await AnswerCloseAsync(content);
            return (BinaryPrimitives.ReadUInt16BigEndian(content), Encoding.UTF8.GetString(content.AsSpan(2)));
        }
    }

    /// <summary>Reads a frame, which the server must not mask.</summary>
    public async Task<(Opcode Opcode, byte[] Content)> ReadAsync()
    {
        var head = await ReadAsync(2);
        Assert.Equal(0x80, head[0] & 0xf0);
        var length = head[1] switch
        {
            126 => BinaryPrimitives.ReadUInt16BigEndian(await ReadAsync(2)),
            127 => (int)BinaryPrimitives.ReadUInt64BigEndian(await ReadAsync(8)),
            var small => small,
        };
        return ((Opcode)(head[0] & 0x0f), await ReadAsync(length));
    }

    /// <summary>Resets the TCP connection without a close frame.</summary>
    public void Dispose()
    {
        _connection.LingerState = new LingerOption(true, 0);
        _connection.Dispose();
    }

    private async Task AnswerCloseAsync(byte[] content)
    {
        await SendAsync(Opcode.Close, content);
        using var limit = new CancellationTokenSource(Poll.Timeout);
        Assert.Equal(0, await _stream.ReadAsync(new byte[1], limit.Token));
    }

    private async Task<byte[]> ReadAsync(int length)
    {
        using var limit = new CancellationTokenSource(Poll.Timeout);
        var bytes = new byte[length];
        await _stream.ReadExactlyAsync(bytes, limit.Token);
        return bytes;
    }

    private async Task<string> ReadLineAsync()
    {
        var line = new StringBuilder();
        while (!line.ToString().EndsWith("\r\n", StringComparison.Ordinal))
            line.Append((char)(await ReadAsync(1))[0]);

        return line.ToString().TrimEnd();
    }

    private async Task WriteAsync(string text) => await _stream.WriteAsync(Encoding.ASCII.GetBytes(text));
}
