using System.Text.Json;
using HyperToken.Overlay.Broadcast;
using static HyperToken.Rooms.Clients.JsonFields;

namespace HyperToken.Rooms.Relaying;

/// <summary>One broadcast. It has a verdict from the start if the validator would not see what its receivers see.</summary>
internal sealed class SubmittedBroadcast : SubmittedItem
{
    private const string SignedField = "hypertoken:signed";

    public SubmittedBroadcast(JsonElement json)
    {
        Json = json;
        Type = TextOf(json, "type") ?? "";
        if (json.ValueKind != JsonValueKind.Object || FieldOf(json, "type").ValueKind is not (JsonValueKind.String or JsonValueKind.Null))
            Verdict = MessageVerdict.Reject("A broadcast is an object, and its type is a string.");

        // Receivers unwrap such messages, and would take their payload for a broadcast of another type.
        if (Type == "p2p" || Type.StartsWith("hypertoken:", StringComparison.Ordinal))
            Verdict = MessageVerdict.Reject("This type is reserved.");

        // The signed module shows only the signed text, so further fields would be a decoy for the validator.
        if (TextOf(Payload, SignedField) is not null && !Payload.EnumerateObject().All(IsPartOfSignedPayload))
            Verdict = MessageVerdict.Reject("A signed payload has no further fields.");
    }

    /// <summary>The whole message.</summary>
    public JsonElement Json { get; }

    /// <summary>The message's type, or empty.</summary>
    public string Type { get; }

    public JsonElement Payload => FieldOf(Json, "payload");

    private static bool IsPartOfSignedPayload(JsonProperty property) =>
        HasName(property, SignedField) || HasName(property, "publicKey") || HasName(property, "signature");
}
