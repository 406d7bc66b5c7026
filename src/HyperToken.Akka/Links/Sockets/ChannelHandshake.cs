using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Security.Cryptography;
using HyperToken.Configuration;
using HyperToken.Links.Channels;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;

namespace HyperToken.Links.Sockets;

/// <summary>
/// Runs a <see cref="LinkHandshake"/> over a byte stream before a link uses it, and lets in only those who may join. As on a link, every frame follows
/// its length.
/// </summary>
/// <param name="keys">This peer's key.</param>
/// <param name="sent">The challenges of this peer's handshakes.</param>
/// <param name="settings">Say who may join.</param>
internal sealed class ChannelHandshake(KeyPair keys, RecentChallenges sent, HyperTokenSettings settings)
{
    private const string NoProtocol = "it does not speak the overlay's protocol.";

    /// <summary>Proves this peer's id to the other side, and checks the other side's proof.</summary>
    /// <param name="channel">The stream. Whatever follows the handshake stays in it.</param>
    /// <param name="isDialler">Whether this side has dialled.</param>
    /// <param name="expected">The id of the peer that was dialled; null if any peer will do.</param>
    /// <param name="limit">Cancelled when the other side has taken too long.</param>
    /// <returns>The id of the other side.</returns>
    /// <exception cref="DialException">The other side has closed the stream, its proof is wrong, or it may not join.</exception>
    /// <exception cref="OperationCanceledException">The other side took too long.</exception>
    public async Task<PeerId> RunAsync(IByteChannel channel, bool isDialler, PeerId? expected, CancellationToken limit)
    {
        var handshake = new LinkHandshake(keys, isDialler, RandomNumberGenerator.GetBytes(LinkHandshake.NonceBytes), expected) { Secret = settings.NetworkSecret };
        sent.Add(handshake.Challenge);
        await WriteAsync(channel.Output, handshake.Challenge, limit).ConfigureAwait(false);
        while (!handshake.IsProven)
        {
            var frame = await ReadAsync(channel, limit).ConfigureAwait(false);
            if (handshake.Receive(frame, out var reply) is var error and not HandshakeError.None)
                throw Failure(channel, error, isTwin: error == HandshakeError.Self && !sent.Contains(frame));
            if (settings.AllowedPeers.Count > 0 && !settings.AllowedPeers.Contains(handshake.Remote))
                throw new DialException($"{channel.RemoteName} is peer {handshake.Remote}, which hypertoken.allowed-peers does not name.");
            if (!reply.IsEmpty)
                await WriteAsync(channel.Output, reply, limit).ConfigureAwait(false);
        }

        return handshake.Remote;
    }

    private static async Task WriteAsync(PipeWriter output, ReadOnlyMemory<byte> frame, CancellationToken limit)
    {
        BinaryPrimitives.WriteInt32BigEndian(output.GetSpan(FrameWriter.LengthBytes), frame.Length);
        output.Advance(FrameWriter.LengthBytes);
        await output.WriteAsync(frame, limit).ConfigureAwait(false);
    }

    private static async Task<byte[]> ReadAsync(IByteChannel channel, CancellationToken limit)
    {
        while (true)
        {
            var read = await channel.Input.ReadAsync(limit).ConfigureAwait(false);
            if (TryTake(read.Buffer, out var frame, out var consumed, channel))
            {
                channel.Input.AdvanceTo(consumed);
                return frame;
            }

            channel.Input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            if (read.IsCompleted || read.IsCanceled)
                throw new DialException($"{channel.RemoteName} has closed the connection during the handshake: it may have refused this peer, or speak another protocol.");
        }
    }

    private static bool TryTake(in ReadOnlySequence<byte> buffer, out byte[] frame, out SequencePosition consumed, IByteChannel channel)
    {
        (frame, consumed) = ([], buffer.Start);
        if (buffer.Length < FrameWriter.LengthBytes)
            return false;

        Span<byte> start = stackalloc byte[FrameWriter.LengthBytes];
        buffer.Slice(0, FrameWriter.LengthBytes).CopyTo(start);
        var length = BinaryPrimitives.ReadInt32BigEndian(start);
        if (length is <= 0 or > LinkHandshake.MaxFrameBytes)
            throw new DialException($"{channel.RemoteName}: {NoProtocol}");
        if (buffer.Length < FrameWriter.LengthBytes + length)
            return false;

        frame = buffer.Slice(FrameWriter.LengthBytes, length).ToArray();
        consumed = buffer.GetPosition(FrameWriter.LengthBytes + length);
        return true;
    }

    private DialException Failure(IByteChannel channel, HandshakeError error, bool isTwin) => isTwin
        ? new DialException($"{channel.RemoteName} runs with the same key as this peer, so others take the two for one. Give each peer a key file of its own.") { IsTwin = true }
        : new DialException($"{channel.RemoteName}: {Describe(error)}") { IsSelf = error == HandshakeError.Self };

    private string Describe(HandshakeError error) => error switch
    {
        HandshakeError.OtherNetwork when settings.NetworkSecret is null => "it belongs to a network with a secret, and this peer has none (hypertoken.network-secret).",
        HandshakeError.OtherNetwork => "it and this peer do not have the same secret. Compare hypertoken.network-secret (--secret-file) of both.",
        HandshakeError.Version => "it speaks no version of the protocol that this peer speaks.",
        HandshakeError.Self => "it is this peer itself.",
        HandshakeError.WrongPeer => "it is another peer than the one that was dialled.",
        HandshakeError.BadProof => "it does not hold the key that it shows.",
        _ => NoProtocol,
    };
}
