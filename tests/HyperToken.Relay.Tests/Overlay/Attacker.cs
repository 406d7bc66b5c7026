using System.Buffers.Binary;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Transport;
using HyperToken.Transport.Sockets;

namespace HyperToken.Relay.Tests.Overlay;

/// <summary>Any peer with a key gets a link. This peer writes arbitrary frames to its link, and reads nothing.</summary>
internal sealed class Attacker : IAsyncDisposable
{
    private readonly SocketByteStream _stream;

    private Attacker(SocketByteStream stream) => _stream = stream;

    public static async Task<Attacker> ConnectAsync(NetworkPeer victim, KeyPair keys) =>
        new(await Neighbour.DialAsync(victim.Peer, victim.Address, keys));

    public async Task SendAsync(Frame frame)
    {
        var bytes = FrameCodec.Encode(frame).Head;
        BinaryPrimitives.WriteInt32BigEndian(_stream.Output.GetSpan(4), bytes.Length);
        _stream.Output.Advance(4);
        await _stream.Output.WriteAsync(bytes);
    }

    public async ValueTask DisposeAsync()
    {
        _stream.Close(LinkCloseReason.Gone);
        await _stream.Ended;
    }
}
