using Akka.Actor;
using HyperToken.Overlay.Topics;

namespace HyperToken.Topics;

/// <summary>Reassembles the parts that a <see cref="RemoteAsker"/> sends, and passes complete responses to the requester.</summary>
internal sealed class AnswerInbox(ExtendedActorSystem system, TopicReader reader, IActorRef asker) : MinimalActorRef
{
    private const string Mark = "hypertoken-question-";

    private readonly AnswerParts _parts = new(HyperTokenExtension.For(system).Settings.Peer.Broadcast.MaxPayloadBytes);
    private volatile string? _loss;

    public override ActorPath Path { get; } = PathBeside(asker.Path);

    public override IActorRefProvider Provider => system.Provider;

    /// <summary>Why a response was lost, or null if no loss is known.</summary>
    public string? Loss
    {
        get
        {
            lock (_parts)
                return _loss ?? (_parts.HasUnfinished ? "Only a part of it has arrived in time." : null);
        }
    }

    /// <summary>Returns a path for a requester. Its name shows other nodes that the requester has an inbox.</summary>
    public static ActorPath NewAskerPath(IActorRefProvider provider)
    {
        var unique = provider.TempPath();
        return unique.Parent / (Mark + unique.Name.TrimStart('$'));
    }

    public static bool IsAskerPath(ActorPath path) => path.Name.StartsWith(Mark, StringComparison.Ordinal) && path.Elements is ["temp", _];

    public static ActorPath PathBeside(ActorPath asker) => asker.Parent / $"parts-of-{asker.Name}";

    protected override void TellInternal(object message, IActorRef sender)
    {
        try
        {
            byte[]? whole;
            lock (_parts)
                whole = _parts.Add(message as byte[]);

            if (whole is null)
                return;

            var answer = TopicMessage.TryRead(whole) is { } read ? reader.ContentOf(read) : null;
            asker.Tell(answer ?? throw new InvalidDataException("It holds no object."), sender);
        }
        catch (Exception lost)
        {
            // An application's serializer may throw anything, and this runs inside Akka.Remote's reader.
            _loss = lost.Message;
            HyperTokenExtension.For(system).Limits.WarnOf(nameof(AnswerInbox), $"An answer of {sender?.Path} is lost: {lost.Message}");
        }
    }
}
