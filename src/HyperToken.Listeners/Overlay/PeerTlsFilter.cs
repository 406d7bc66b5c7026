using System.Buffers;
using System.Buffers.Binary;
using HyperToken.Transport.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace HyperToken.Listeners.Overlay;

/// <summary>Separates peers' TLS connections from HTTP and HTTPS on a shared port, by inspecting their first bytes.</summary>
/// <param name="peerHandler">Handles the connections of peers.</param>
/// <param name="webHandler">Handles all other connections, with their first bytes unread.</param>
/// <param name="firstBytesTimeout">How long a connection may take to send its first bytes.</param>
internal sealed class PeerTlsFilter(ConnectionDelegate peerHandler, ConnectionDelegate webHandler, TimeSpan firstBytesTimeout)
{
    private const byte HandshakeRecord = 22;
    private const int RecordHeaderBytes = 5;

    /// <summary>A peer's ClientHello is far shorter, even with post-quantum key shares.</summary>
    private const int MaxHelloBytes = 8 << 10;

    /// <summary>The peers' entry in the ALPN list: the length, then the protocol name.</summary>
    private static readonly byte[] Protocol = [(byte)TlsHandshake.Protocol.Protocol.Length, .. TlsHandshake.Protocol.Protocol.Span];

    public async Task OnConnectionAsync(ConnectionContext connection)
    {
        if (await IsPeerAsync(connection).ConfigureAwait(false) is { } isPeer)
            await (isPeer ? peerHandler : webHandler)(connection).ConfigureAwait(false);
    }

    /// <summary>Whether the bytes are a ClientHello that offers the peers' protocol. Null while more bytes are needed.</summary>
    private static bool? IsPeer(in ReadOnlySequence<byte> received)
    {
        if (received.FirstSpan is [not HandshakeRecord, ..])
            return false;
        if (received.Length < RecordHeaderBytes)
            return null;

        var length = BinaryPrimitives.ReadUInt16BigEndian(received.Slice(RecordHeaderBytes - sizeof(ushort), sizeof(ushort)).ToArray());
        return length > MaxHelloBytes ? false
            : received.Length < RecordHeaderBytes + length ? null
            : received.Slice(RecordHeaderBytes, length).ToArray().AsSpan().IndexOf(Protocol) >= 0;
    }

    /// <summary>Peeks at the first bytes to see whether a peer is connecting. Null if the connection ends first, or stays silent.</summary>
    private async Task<bool?> IsPeerAsync(ConnectionContext connection)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(
            connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? CancellationToken.None);
        timeout.CancelAfter(firstBytesTimeout);
        var input = connection.Transport.Input;
        try
        {
            while (true)
            {
                var read = await input.ReadAsync(timeout.Token).ConfigureAwait(false);
                var isPeer = IsPeer(read.Buffer);
                input.AdvanceTo(read.Buffer.Start, examined: isPeer is null ? read.Buffer.End : read.Buffer.Start);
                if (isPeer is not null || read.IsCompleted)
                    return isPeer;
            }
        }
        catch (Exception ended) when (ended is OperationCanceledException or IOException)
        {
            return null;
        }
    }
}
