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

/// <summary>Stands for an object that was not created, because its subscriber takes no object of this type.</summary>
internal sealed class UntakenObject(Type type)
{
    private Type Type => type;

    /// <summary>Returns the type of an object, or of the one that it stands for.</summary>
    public static Type TypeOf(object content) => content is UntakenObject untaken ? untaken.Type : content.GetType();
}
