using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Topics;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging;

/// <summary>Carries the log's calls to the threads of the peer and the topics.</summary>
internal sealed class LogOutput(MessagingNode node) : ILogOutput
{
    private readonly CallBuffer<PeerSide> _toPeer = new(() => node.Peer.Host.Mailbox);

    /// <summary>Only the log's thread may use it.</summary>
    public CallBuffer<TopicComponent> ToTopics { get; } = new(() => node.Peer.TopicsMailbox);

    public void Send(PeerId to, LogFrame frame) => _toPeer.Add(peer => peer.Send(to, frame));

    public void Connect(Contact to) => _toPeer.Add(peer => peer.Host.Connect(to));

    public void OnInputRead(long bytes) => _toPeer.Add(peer => peer.Gateway!.OnInputRead(bytes));

    public void OnDiskWaitEnded(DiskWait wait, Exception? failure) => _toPeer.Add(peer => peer.OnDiskWaitEnded(wait, failure));

    public void OnHandedOver() => _toPeer.Add(static peer => peer.Host.OnLogHandedOver());

    public void OnAccepted(IReadOnlyList<OwnObject> objects) => ToTopics.Add(topics => topics.OnAccepted(objects));

    public void OnDurableRoleChanged(DurableDeclaration topic, bool isReplica) =>
        ToTopics.Add(topics => topics.OnDurableRoleChanged(topic, isReplica));

    public void Flush()
    {
        _toPeer.Flush();
        ToTopics.Flush();
    }
}
