using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Akka.Actor;
using HyperToken.Components;
using HyperToken.Node.Peer;
using HyperToken.Overlay.Topics;

namespace HyperToken.Node.Messages;

/// <summary>Turns the texts of <c>publish</c> into broadcasts.</summary>
/// <param name="Topic">The topic, or null for lines.</param>
/// <param name="ObjectType">The type of the objects, or null for strings.</param>
internal sealed record MessageFormatter(string? Topic, string? ObjectType)
{
    private const string TypeProperty = "$type";

    public string BroadcastType => Topic is null ? LineSender.MessageType : TopicMessage.MessageType;

    /// <summary>Returns why a text cannot be published, or null.</summary>
    public string? FindMistake(string text)
    {
        try
        {
            if (ObjectType is not null)
                ToTypedJson(text);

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

        var jsonId = system.Serialization.FindSerializerForType(typeof(object)).Identifier;
        return text =>
            new TopicMessage(Topic, jsonId, Manifest: "", ToTypedJson(text), Sender: "") { Stamp = writer.NextStamp() }.ToPayload();
    }

    /// <summary>Json.NET looks for the type only at the beginning of an object.</summary>
    private byte[] ToTypedJson(string text)
    {
        var content = JsonNode.Parse(text, documentOptions: new() { AllowDuplicateProperties = false }) as JsonObject
            ?? throw new JsonException("the text is another kind of JSON value");
        content.Remove(TypeProperty);
        content.Insert(0, TypeProperty, ObjectType);
        return JsonSerializer.SerializeToUtf8Bytes(content);
    }
}
