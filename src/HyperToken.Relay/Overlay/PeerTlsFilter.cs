using System.Buffers;
using System.Buffers.Binary;
using HyperToken.Links.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace HyperToken.Relay.Overlay;

/// <summary>Takes the TLS connections of peers out of a web server's port. Their first bytes tell them from HTTP and HTTPS.</summary>
/// <param name="peers">Gets those connections.</param>
/// <param name="web">Gets all others, with their first bytes unread.</param>
/// <param name="patience">How long a connection may take to send its first bytes.</param>
internal sealed class PeerTlsFilter(ConnectionDelegate peers, ConnectionDelegate web, TimeSpan patience)
{
    private const byte HandshakeRecord = 22;
    private const int RecordHeaderBytes = 5;

    /// <summary>A peer's hello is far shorter, also with keys against quantum computers.</summary>
    private const int MaxHelloBytes = 8 << 10;

    /// <summary>The peers' entry in the list of ALPN: its length, and its name.</summary>
    private static readonly byte[] Protocol = [(byte)TlsHandshake.Protocol.Protocol.Length, .. TlsHandshake.Protocol.Protocol.Span];

    public async Task OnConnectionAsync(ConnectionContext connection)
    {
        if (await IsPeerAsync(connection).ConfigureAwait(false) is { } isPeer)
            await (isPeer ? peers : web)(connection).ConfigureAwait(false);
    }

    /// <summary>Returns null while more bytes are needed.</summary>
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

    /// <summary>Returns null if the connection ends first, or stays silent.</summary>
    private async Task<bool?> IsPeerAsync(ConnectionContext connection)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(
            connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? CancellationToken.None);
        limit.CancelAfter(patience);
        var input = connection.Transport.Input;
        try
        {
            while (true)
            {
                var read = await input.ReadAsync(limit.Token).ConfigureAwait(false);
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
