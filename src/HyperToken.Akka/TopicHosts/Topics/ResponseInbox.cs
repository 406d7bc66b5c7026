using Akka.Actor;
using HyperToken.Messaging.Payloads;
using HyperToken.Runtime;

namespace HyperToken.TopicHosts;

/// <summary>Reassembles the parts that a <see cref="RemoteRequester"/> sends, and passes complete responses to the requester.</summary>
internal sealed class ResponseInbox(ExtendedActorSystem system, TopicReader reader, IActorRef requester) : MinimalActorRef
{
    private const string NamePrefix = "hypertoken-question-";

    private readonly ResponseParts _parts = new(PeerRuntime.For(system).Settings.Peer.Broadcast.MaxPayloadBytes);
    private volatile string? _lossReason;

    public override ActorPath Path { get; } = InboxPathOf(requester.Path);

    public override IActorRefProvider Provider => system.Provider;

    /// <summary>Why a response was lost, or null if no loss is known.</summary>
    public string? LossReason
    {
        get
        {
            lock (_parts)
                return _lossReason ?? (_parts.HasUnfinished ? "Only a part of it has arrived in time." : null);
        }
    }

    /// <summary>Returns a path for a requester. Its name shows other nodes that the requester has an inbox.</summary>
    public static ActorPath NewRequesterPath(IActorRefProvider provider)
    {
        var unique = provider.TempPath();
        return unique.Parent / (NamePrefix + unique.Name.TrimStart('$'));
    }

    public static bool IsRequesterPath(ActorPath path) =>
        path.Name.StartsWith(NamePrefix, StringComparison.Ordinal) && path.Elements is ["temp", _];

    public static ActorPath InboxPathOf(ActorPath requester) => requester.Parent / $"parts-of-{requester.Name}";

    protected override void TellInternal(object message, IActorRef sender)
    {
        try
        {
            byte[]? whole;
            lock (_parts)
                whole = _parts.Add(message as byte[]);

            if (whole is null)
                return;

            var response = TopicMessage.TryRead(whole) is { } read ? reader.ContentOf(read, MessageTypes.All) : null;
            requester.Tell(response ?? throw new InvalidDataException("It holds no object."), sender);
        }
        catch (Exception lost)
        {
            // An application's serializer may throw anything, and this runs inside Akka.Remote's reader.
            _lossReason = lost.Message;
            PeerRuntime.For(system).LimitLog.WarnOf(nameof(ResponseInbox), $"An answer of {sender?.Path} is lost: {lost.Message}");
        }
    }
}
