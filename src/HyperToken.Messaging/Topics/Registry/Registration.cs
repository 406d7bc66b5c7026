using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Topics;

/// <summary>A subscription or a role that a node announces to the other nodes.</summary>
/// <param name="Kind">The kind of subscription or role.</param>
/// <param name="Name">The topic, the pattern or the actor's name; empty for all topics.</param>
/// <param name="Label">The name of the group, the queue or the named subscription, or empty.</param>
/// <param name="MemberNumber">Distinguishes the members of a group on one node. Otherwise 0.</param>
internal readonly record struct Registration(RegistrationKind Kind, string Name, string Label = "", ulong MemberNumber = 0)
{
    /// <summary>Whether the subscriber gets only broadcasts, because it reads from a log.</summary>
    public bool NeedsBroadcast => Kind is RegistrationKind.Named or RegistrationKind.Member or RegistrationKind.File;

    public static Registration Of(RegistrationName? name) =>
        name is null ? new(default, "") : new((RegistrationKind)name.Kind, name.Name, name.Label, name.Member);

    /// <summary>Whether a message that is published to a topic is for this registration.</summary>
    public bool Covers(string topic) => Kind switch
    {
        RegistrationKind.Topic or RegistrationKind.Named or RegistrationKind.Member => Name == topic,
        RegistrationKind.Pattern => TopicPattern.Matches(Name, topic),
        _ => Kind == RegistrationKind.File,
    };

    /// <summary>Like <see cref="Covers"/>, but queues count too.</summary>
    public bool SubscribesTo(string topic) => Kind == RegistrationKind.Queue ? Name == topic : Covers(topic);

    public RegistrationName ToMessage() => new() { Kind = (uint)Kind, Name = Name, Label = Label, Member = MemberNumber };
}

/// <summary>The kind of a <see cref="Registration"/>. The values are on the wire, where 9 is reserved.</summary>
internal enum RegistrationKind
{
    Topic = 1,
    Pattern = 2,

    /// <summary>Actors that receive the messages sent to their name.</summary>
    Actor = 3,

    /// <summary>A group of DistributedPubSub: the publisher chooses a member, and messages are not confirmed.</summary>
    Queue = 4,

    /// <summary>A named subscription.</summary>
    Named = 5,

    /// <summary>One member of a group.</summary>
    Member = 6,

    /// <summary>The node runs a group's subscription, or is about to.</summary>
    Dispatcher = 7,

    /// <summary>The node logs all topics: it has a log file, or a named subscription or group member with a pattern.</summary>
    File = 8,

    /// <summary>The node knows that a topic is durable. The label says whether it is one of its regular replicas.</summary>
    Durable = 10,
}
