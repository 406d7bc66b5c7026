using Google.Protobuf;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Status;

/// <summary>Requests the status of all peers, or of a sample in a large network. It is the payload of a broadcast.</summary>
/// <param name="Number">A random number that correlates the responses.</param>
/// <param name="Share">The fraction of the peers that should respond, up to 1.</param>
internal sealed record StatusQuestion(ulong Number, double Share)
{
    /// <summary>The message type of requests and responses. Neither applications nor clients of relays get such messages.</summary>
    public const string MessageType = InternalMessageTypes.Status;

    /// <summary>The approximate sample size in networks with more peers than this.</summary>
    public const int MaxAnswers = 200;

    /// <summary>The maximum number of requests that a peer handles concurrently, so that a flood cannot overload it.</summary>
    public const int MaxAtOnce = 16;

    private const uint PartsPerMillion = 1_000_000;
    private const ulong GoldenRatio = 0x9E3779B97F4A7C15;

    /// <summary>Creates a request for a network of a given size.</summary>
    public static StatusQuestion To(ulong number, int networkSize) =>
        new(number, Math.Min(1, MaxAnswers / (double)Math.Max(1, networkSize)));

    /// <summary>Whether a peer should respond. Each request samples different peers.</summary>
    public bool IsFor(in PeerId peer)
    {
        // Multiplying spreads ids that are close to each other, and the upper half depends on every bit.
        var mixed = (peer.Prefix ^ Number) * GoldenRatio;
        return (mixed >> 32) * (double)PartsPerMillion / (1UL << 32) < Share * PartsPerMillion;
    }

    /// <summary>Serializes the request.</summary>
    public byte[] ToPayload() => new StatusPayload { Asked = ToWire() }.ToByteArray();

    /// <summary>Parses a broadcast. Returns null if it is not a status request.</summary>
    public static StatusQuestion? TryRead(EnvelopeBody broadcast) =>
        NodeStatus.TryReadPayload(broadcast)?.Asked is { } asked
            ? new StatusQuestion(asked.Number, Math.Min(1, asked.Share / (double)PartsPerMillion))
            : null;

    internal StatusAsked ToWire() => new() { Number = Number, Share = (uint)Math.Ceiling(Math.Clamp(Share, 0, 1) * PartsPerMillion) };
}
