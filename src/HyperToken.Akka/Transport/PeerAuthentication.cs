using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using System.Security.Cryptography;
using HyperToken.Configuration;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Transport.ByteStreams;
using HyperToken.Transport.Tls;

namespace HyperToken.Transport;

/// <summary>
/// Runs a <see cref="LinkHandshake"/> over a byte stream before a link uses it, and admits only authorized peers. If both sides agree on
/// TLS, the handshake is repeated inside TLS. As on a link, every frame is prefixed with its length.
/// </summary>
/// <param name="keys">This peer's key.</param>
/// <param name="settings">The settings for admission and encryption.</param>
internal sealed class PeerAuthentication(KeyPair keys, HyperTokenSettings settings)
{
    private const string WrongProtocol = "it does not speak the overlay's protocol.";
    private const string KeyNotProven = "it does not hold the key that it shows.";

    private readonly RecentChallenges _sentChallenges = new();
    private readonly ConditionalWeakTable<IByteStream, StrongBox<TimeSpan>> _roundTrips = [];

    public TlsHandshake Tls { get; } = new(keys, settings.Link);

    public Admission Admission { get; } = new(settings);

    /// <summary>Proves this peer's id to the other side, and checks the other side's proof. If that fails, it closes the stream.</summary>
    /// <param name="stream">The stream.</param>
    /// <param name="isDialler">Whether this side has dialled.</param>
    /// <param name="expected">The id of the peer that was dialled; null if any peer will do.</param>
    /// <param name="cancellation">Cancelled when the handshake times out.</param>
    /// <returns>The stream for the link, which may be TLS inside the given one, and the id of the other side.</returns>
    /// <exception cref="DialException">The other side has closed the stream, its proof is wrong, or it may not join.</exception>
    /// <exception cref="OperationCanceledException">The other side took too long.</exception>
    public async Task<(IByteStream Stream, PeerId Remote)> RunAsync(
        IByteStream stream, bool isDialler, PeerId? expected, CancellationToken cancellation)
    {
        var nonce = RandomNumberGenerator.GetBytes(LinkHandshake.NonceBytes);
        TlsOffer.Write(nonce, TlsPreferenceFor(stream));
        NameOffer.Write(nonce);
        var handshake = new LinkHandshake(keys, isDialler, nonce, expected) { Secret = Admission.Secret, Names = Admission.Names };
        try
        {
            await ExchangeAsync(handshake, stream, cancellation).ConfigureAwait(false);
        }
        catch
        {
            stream.Close(LinkCloseReason.Gone);
            throw;
        }

        // An exchange that ends without a proof has agreed on TLS, and is repeated inside it.
        if (handshake.IsProven)
            return (stream, handshake.Remote);

        try
        {
            return await RunAsync(
                await Tls.OpenAsync(stream, isDialler, cancellation).ConfigureAwait(false),
                isDialler,
                handshake.Remote,
                cancellation).ConfigureAwait(false);
        }
        catch (AuthenticationException failure)
        {
            throw failure.InnerException is IOException
                ? Closed(stream)
                : new DialException(
                    $"{stream.RemoteName} has agreed on TLS, which has failed: {failure.GetBaseException().Message}", failure);
        }
    }

    /// <summary>Returns the time from this side's challenge to the other side's proof, or null if the stream had no handshake.</summary>
    public TimeSpan? RoundTripOf(IByteStream stream) => _roundTrips.TryGetValue(stream, out var roundTrip) ? roundTrip.Value : null;

    /// <summary>Decides whether to insist on TLS. If Akka.Remote has TLS itself, a second layer would only cost time.</summary>
    private TlsPreference TlsPreferenceFor(IByteStream stream) => stream switch
    {
        TlsByteStream => TlsPreference.Unsupported,
        _ when !settings.Link.IsEncrypted => TlsPreference.Unsupported,
        { Trust: LinkTrust.Cluster, Medium.Encryption: not Medium.NoEncryption } => TlsPreference.Supported,
        _ => TlsPreference.Preferred,
    };

    /// <summary>Completes when the other side is authenticated, or when both have agreed on TLS.</summary>
    private async Task ExchangeAsync(LinkHandshake handshake, IByteStream stream, CancellationToken cancellation)
    {
        if (stream.Trust != LinkTrust.Cluster && !Admission.AllowsOutsidePeers)
            throw new DialException($"{stream.RemoteName} is refused. {Admission.StrangerRefusal}") { NeedsOperator = true };

        _sentChallenges.Add(handshake.Challenge);
        var challengedAt = Stopwatch.GetTimestamp();
        await WriteAsync(stream.Output, handshake.Challenge, cancellation).ConfigureAwait(false);
        var ownProof = await ReceiveAsync(handshake, stream, cancellation).ConfigureAwait(false);
        if (!Admission.Allows(handshake.Remote))
            throw new DialException($"{stream.RemoteName} is peer {handshake.Remote}, which hypertoken.allowed-peers does not name.");
        if (Admission.RefusesAsBanned(handshake.Remote, stream.Trust))
            throw new DialException($"{stream.RemoteName} is peer {handshake.Remote}, which this peer has banned.");

        // Bind the proofs to the TLS connection. Otherwise a man in the middle could relay them between two connections.
        if (stream is TlsByteStream tls && tls.Remote != handshake.Remote)
            throw new DialException($"{stream.RemoteName}: {KeyNotProven}");
        if (handshake.AgreesOnTls)
            return;
        if (TlsPreferenceFor(stream) == TlsPreference.Preferred)
        {
            throw new DialException(
                $"{stream.RemoteName} does not encrypt its links. "
                + "Remove hypertoken.link.encryption = off there, or set it on all peers.")
            {
                NeedsOperator = true,
            };
        }

        Append(stream.Output, ownProof);
        if (handshake.NamesFrame is { IsEmpty: false } names)
            Append(stream.Output, names);

        await stream.Output.FlushAsync(cancellation).ConfigureAwait(false);
        while (!handshake.IsProven)
            await ReceiveAsync(handshake, stream, cancellation).ConfigureAwait(false);

        _roundTrips.AddOrUpdate(stream, new StrongBox<TimeSpan>(Stopwatch.GetElapsedTime(challengedAt)));
        if (!Admission.TryAdmit(stream, handshake))
            throw Failure(stream, HandshakeError.OtherNetwork, isTwin: false);
    }

    /// <summary>Reads and checks the other side's next frame, and returns the reply.</summary>
    private async Task<ReadOnlyMemory<byte>> ReceiveAsync(LinkHandshake handshake, IByteStream stream, CancellationToken cancellation)
    {
        var frame = await ReadAsync(stream, cancellation).ConfigureAwait(false);
        var error = handshake.Receive(frame, out var reply);
        if (error == HandshakeError.OtherNetwork)
            Admission.OnSecretMismatch(stream.RemoteName);
        if (error == HandshakeError.OtherName)
        {
            Admission.OnNameMismatch();
            throw new DialException(Admission.DescribeOtherName(stream.RemoteName, handshake.RemoteNames, handshake.Names))
            {
                NeedsOperator = true,
            };
        }

        // Self means that the other side has this peer's key. Unless this peer sent that challenge itself, it is a second peer: a twin.
        return error == HandshakeError.None
            ? reply
            : throw Failure(stream, error, isTwin: error == HandshakeError.Self && !_sentChallenges.Contains(frame));
    }

    /// <summary>Writes a frame to a connection that has no link.</summary>
    public static async Task WriteAsync(PipeWriter output, ReadOnlyMemory<byte> frame, CancellationToken cancellation)
    {
        Append(output, frame);
        await output.FlushAsync(cancellation).ConfigureAwait(false);
    }

    private static void Append(PipeWriter output, ReadOnlyMemory<byte> frame)
    {
        BinaryPrimitives.WriteInt32BigEndian(output.GetSpan(FrameWriter.LengthBytes), frame.Length);
        output.Advance(FrameWriter.LengthBytes);
        output.Write(frame.Span);
    }

    private async Task<byte[]> ReadAsync(IByteStream stream, CancellationToken cancellation)
    {
        while (true)
        {
            var read = await stream.Input.ReadAsync(cancellation).ConfigureAwait(false);
            if (TryTake(read.Buffer, out var frame, out var consumed, stream))
            {
                stream.Input.AdvanceTo(consumed);
                return frame;
            }

            stream.Input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            if (read.IsCompleted || read.IsCanceled)
                throw Closed(stream);
        }
    }

    private static bool TryTake(in ReadOnlySequence<byte> buffer, out byte[] frame, out SequencePosition consumed, IByteStream stream)
    {
        frame = [];
        consumed = buffer.Start;
        if (buffer.Length < FrameWriter.LengthBytes)
            return false;

        Span<byte> start = stackalloc byte[FrameWriter.LengthBytes];
        buffer.Slice(0, FrameWriter.LengthBytes).CopyTo(start);
        var length = BinaryPrimitives.ReadInt32BigEndian(start);
        if (length is <= 0 or > LinkHandshake.MaxFrameBytes)
            throw new DialException($"{stream.RemoteName}: {WrongProtocol}");
        if (buffer.Length < FrameWriter.LengthBytes + length)
            return false;

        frame = buffer.Slice(FrameWriter.LengthBytes, length).ToArray();
        consumed = buffer.GetPosition(FrameWriter.LengthBytes + length);
        return true;
    }

    private DialException Closed(IByteStream stream) =>
        new($"{stream.RemoteName} has closed the connection during the handshake: it may have refused this peer, or speak another "
            + (settings.Link.IsEncrypted ? "protocol." : "protocol. Only peers that have hypertoken.link.encryption = off too admit it."));

    private DialException Failure(IByteStream stream, HandshakeError error, bool isTwin) => isTwin
        ? new DialException(
            $"{stream.RemoteName} runs with the same key as this peer, so others take the two for one. "
            + $"Give each peer a key file of its own.")
        { IsTwin = true }
        : new DialException($"{stream.RemoteName}: {Describe(error)}") { IsSelf = error == HandshakeError.Self };

    private string Describe(HandshakeError error) => error switch
    {
        HandshakeError.OtherNetwork when Admission.Secret is null =>
            "it belongs to a network with a secret, and this peer has none (hypertoken.network-secret).",
        HandshakeError.OtherNetwork =>
            "it and this peer do not have the same secret. Compare hypertoken.network-secret (--secret-file) of both.",
        HandshakeError.Version => "it speaks no version of the protocol that this peer speaks.",
        HandshakeError.Self => "it is this peer itself.",
        HandshakeError.WrongPeer => "it is not the peer that was dialled.",
        HandshakeError.BadProof => KeyNotProven,
        _ => WrongProtocol,
    };
}
