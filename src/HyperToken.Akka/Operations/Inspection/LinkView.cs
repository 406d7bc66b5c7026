using System.Text.Json.Serialization;
using HyperToken.Links;

namespace HyperToken.Operations;

/// <summary>Shows one open link.</summary>
/// <param name="Id">The id of the peer at the other end.</param>
/// <param name="FramesIn">Frames received.</param>
/// <param name="FramesOut">Frames sent.</param>
/// <param name="BytesIn">Bytes received.</param>
/// <param name="BytesOut">Bytes sent.</param>
/// <param name="Queued">Frames that wait.</param>
/// <param name="QueuedBytes">Bytes that wait.</param>
/// <param name="Dropped">Broadcast messages dropped.</param>
internal sealed record LinkView(
    string Id, long FramesIn, long FramesOut, long BytesIn, long BytesOut, int Queued, long QueuedBytes, long Dropped)
{
    /// <summary>The address at which the other peer accepts links; null for a peer of the same process.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Address { get; init; }

    /// <summary>Its connection: <c>tcp</c>, <c>webSocket</c> or <c>akkaRemote</c>; null for a peer of the same process.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Transport { get; init; }

    /// <summary>
    /// Its encryption: <c>tls1.3</c> or <c>tls1.2</c> with the peers' keys, <c>wss</c> or <c>akkaRemote</c> with other certificates, or
    /// <c>none</c>; null for a peer of the same process.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Encryption { get; init; }

    /// <summary>Makes a view of the report of a link.</summary>
    public static LinkView Of(LinkReport link)
    {
        ArgumentNullException.ThrowIfNull(link);
        return new LinkView(
            link.Contact.Id.ToString(),
            link.Traffic.FramesIn,
            link.Traffic.FramesOut,
            link.Traffic.BytesIn,
            link.Traffic.BytesOut,
            link.QueuedFrames,
            link.QueuedBytes,
            link.Traffic.Dropped)
        {
            Address = ViewFormat.AddressOf(link.Contact),
            Transport = link.Medium?.Transport,
            Encryption = link.Medium?.Encryption,
        };
    }
}
