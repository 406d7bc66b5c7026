using System.Text;
using System.Text.Json;
using Akka.Actor;
using HyperToken.Messaging.Payloads;
using HyperToken.Node.Peer;
using HyperToken.Serialization;
using HyperToken.TopicHosts;

namespace HyperToken.Node.Messages;

/// <summary>Turns the texts of <c>publish</c> into broadcasts.</summary>
/// <param name="Topic">The topic, or null for lines.</param>
/// <param name="ObjectType">The type of the objects, or null for strings.</param>
internal sealed record MessageFormatter(string? Topic, string? ObjectType)
{
    public string BroadcastType => Topic is null ? LineSender.MessageType : TopicMessage.MessageType;

    /// <summary>Returns why a text cannot be published, or null.</summary>
    public string? FindMistake(string text)
    {
        try
        {
            if (ObjectType is not null)
                ToJson(text);

            return null;
        }
        catch (JsonException wrong)
        {
            return $"--type needs a JSON object: {wrong.Message.TrimEnd('.')}";
        }
    }

    /// <summary>Returns a function from texts without mistakes to their payloads.</summary>
    public Func<string, byte[]> CreateWriter(ActorSystem system)
    {
        if (Topic is null)
            return Encoding.UTF8.GetBytes;

        var writer = new TopicWriter((ExtendedActorSystem)system);

        // The topic may be durable, and then needs the name of each object's type.
        if (ObjectType is null)
            return text => writer.Write(Topic, text, sender: null, isSelective: false, isDurable: true);

        return text => new TopicMessage(Topic, TopicJson.SerializerId, ObjectType, ToJson(text), Sender: "")
        {
            Stamp = writer.NextStamp(),
        }.ToPayload();
    }

    private static byte[] ToJson(string text) =>
        JsonElement.Parse(text, new JsonDocumentOptions { AllowDuplicateProperties = false }).ValueKind == JsonValueKind.Object
            ? Encoding.UTF8.GetBytes(text)
            : throw new JsonException("the text is another kind of JSON value");
}
