namespace HyperToken.Messaging.Payloads;

/// <summary>An object that this node publishes. Its own subscribers get the original, and all others the payload.</summary>
internal sealed record OwnObject(string Topic, ReadObject Original, ReadOnlyMemory<byte> Payload)
{
    /// <summary>False if this node has only the payload, as when it publishes for a peer outside its cluster.</summary>
    public bool HasOriginal => Original.Content is not null;
}

/// <summary>An object as the application gets it.</summary>
/// <param name="Content">The object.</param>
/// <param name="Sender">The actor that gets the replies, or null.</param>
internal readonly record struct ReadObject(object Content, object? Sender);
