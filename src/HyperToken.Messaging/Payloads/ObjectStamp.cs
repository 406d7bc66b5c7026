using System.Globalization;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Payloads;

/// <summary>
/// The id and the time that a publisher has given an object. They travel in the payload, so they are the same on every route.
/// </summary>
/// <param name="Id">The id, or 0 if there is none.</param>
/// <param name="PublishedAt">Since 1970, by the publisher's clock.</param>
internal readonly record struct ObjectStamp(ulong Id, Instant PublishedAt)
{
    private static readonly long MaxMicros = (DateTimeOffset.MaxValue - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    public DateTimeOffset Time => new Instant(Math.Clamp(PublishedAt.Micros, 0, MaxMicros)).ToDate(DateTimeOffset.UnixEpoch);

    /// <summary>
    /// Reads a broadcast's stamp without copying it. A payload may have none, so the broadcast's id and arrival time are the fallback.
    /// </summary>
    public static ObjectStamp Of(EnvelopeBody broadcast, Instant arrivedAt) =>
        broadcast.Type == TopicMessage.MessageType && FromPayload(broadcast.Payload) is { Id: not 0 } stamp
            ? stamp
            : new(broadcast.Id.High, arrivedAt);

    /// <summary>Returns the stamp in a payload, or the default.</summary>
    public static ObjectStamp FromPayload(ReadOnlyMemory<byte> payload)
    {
        var id = 0UL;
        var micros = 0UL;
        while (ProtobufReader.TryReadField(ref payload, out var field, out var number, out _))
        {
            id = field == TopicPayload.IdFieldNumber ? number : id;
            micros = field == TopicPayload.PublishedAtFieldNumber ? number : micros;
        }

        return new ObjectStamp(id, new Instant((long)micros));
    }

    public static string FormatId(ulong id) => id.ToString("x16", CultureInfo.InvariantCulture);

    public static bool TryParseId(string text, out ulong id) =>
        ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out id);

    public override string ToString() => FormatId(Id);
}
