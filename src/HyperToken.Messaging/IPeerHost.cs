using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Topics;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Messaging;

/// <summary>The actor or the simulated process that runs the peer of a node. It is called on the peer's thread.</summary>
internal interface IPeerHost
{
    Instant Now { get; }

    /// <summary>Any thread may read it.</summary>
    IMailbox<PeerSide> Mailbox { get; }

    /// <summary>The broadcasts that the peer retains.</summary>
    MessageMemory Messages { get; }

    /// <summary>The peers with an open link.</summary>
    IEnumerable<PeerId> Linked { get; }

    /// <summary>Describes the link to a peer. Returns null if there is none.</summary>
    Neighbour? Describe(PeerId id);

    /// <summary>Runs the result of <see cref="MessagingNode.CreateLog"/>.</summary>
    IMailbox<LogComponent> StartLog();

    /// <summary>Runs the result of <see cref="MessagingNode.CreateTopics"/>.</summary>
    IMailbox<TopicComponent> StartTopics();

    /// <summary>Sends a frame over an open link.</summary>
    void Send(PeerId to, LogFrame frame);

    /// <inheritdoc cref="ILogOutput.Connect"/>
    void Connect(Contact to);

    /// <summary>Adds the broadcasts to <see cref="Messages"/> whose publish calls have completed before the peer has seen them.</summary>
    void TakeAdmitted();

    /// <inheritdoc cref="ILogOutput.OnDiskWaitEnded"/>
    void OnDiskWaitEnded(DiskWait wait, Exception? failure);

    /// <summary>Reports the <see cref="NodeLifeCycle.Members"/>.</summary>
    void OnMembersChanged(IReadOnlyList<Partner> members);

    /// <inheritdoc cref="ILogOutput.OnHandedOver"/>
    void OnLogHandedOver();
}
