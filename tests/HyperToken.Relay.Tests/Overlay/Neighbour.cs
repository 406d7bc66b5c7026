using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Transport;
using HyperToken.Transport.ByteStreams;
using HyperToken.Transport.Sockets;

namespace HyperToken.Relay.Tests.Overlay;

/// <summary>A peer that a test plays: it connects to another, says hello, and then only listens.</summary>
internal sealed class Neighbour : IAsyncDisposable
{
    private readonly KeyPair _keys;
    private readonly SocketByteStream _stream;
    private readonly FrameReader _reader;

    private Neighbour(KeyPair keys, SocketByteStream stream) =>
        (_keys, _stream, _reader) = (keys, stream, new FrameReader(stream.Input, FrameCodec.DefaultMaxFrameBytes));

    /// <summary>Connects at an address, and waits until the peer there knows of the link.</summary>
    public static async Task<Neighbour> ConnectAsync(HyperTokenPeer peer, string address, KeyPair? keys = null)
    {
        keys ??= KeyPair.Generate();
        var stream = await DialAsync(peer, address, keys);
        var hello = new HelloFrame(Contact.Sign(keys, Contact.NoAddress, ContactMode.Leaf)) { Abilities = LinkAbilities.Required };
        await new FrameWriter(stream.Output, flushBytes: 1 << 16).WriteAsync([FrameCodec.Encode(hello)], closeReason: null);
        await Poll.UntilAsync(async () => (await peer.InspectAsync()).Links.Any(contact => contact.Id == keys.Id), "the peer has the link");
        return new Neighbour(keys, stream);
    }

    /// <summary>Connects at an address, and only proves a key.</summary>
    public static async Task<SocketByteStream> DialAsync(HyperTokenPeer peer, string address, KeyPair keys) =>
        (SocketByteStream)(await new UrlDialler(new PeerAuthentication(keys, peer.Settings), peer.Settings.Link)
            .DialAsync(address, peer.Id, default)).Stream;

    /// <summary>Sends a probe, and waits for its answer.</summary>
    public async Task ProbeAsync()
    {
        await new FrameWriter(_stream.Output, flushBytes: 1 << 16).WriteAsync([KeepAlive.Probe], closeReason: null);
        while (await _reader.NextAsync().AsTask().WaitAsync(Poll.Timeout) is var read && !KeepAlive.Is(read.Frame, KeepAlive.Response))
            Assert.Null(read.End);
    }

    /// <summary>Reads to the end of the stream.</summary>
    /// <returns>The last frame, and the reason that the peer gave for closing the link.</returns>
    public async Task<(Frame? Last, LinkCloseReason Reason)> ReadToEndAsync()
    {
        Frame? last = null;
        while (true)
        {
            var read = await _reader.NextAsync().AsTask().WaitAsync(Poll.Timeout);
            if (read.End is { } end)
                return (last, end.Reason);
            if (KeepAlive.Is(read.Frame, KeepAlive.Probe))
                continue;

            Assert.Equal(FrameError.None, FrameCodec.TryDecode(read.Frame, FrameCodec.DefaultMaxFrameBytes, out last));
        }
    }

    public async ValueTask DisposeAsync()
    {
        _stream.Close(LinkCloseReason.Gone);
        await _stream.Ended;
        _keys.Dispose();
    }
}
