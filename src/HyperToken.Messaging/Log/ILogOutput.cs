using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Log;

/// <summary>The log's calls to the peer and to the topics. They run later, on the threads of those parts.</summary>
internal interface ILogOutput
{
    /// <summary>Sends a frame over an open link, or drops it.</summary>
    void Send(PeerId to, LogFrame frame);

    /// <summary>Opens a link, unless there is one.</summary>
    void Connect(Contact to);

    /// <inheritdoc cref="LogGateway.OnInputRead"/>
    void OnInputRead(long bytes);

    /// <summary>Called once for each wait. The failure is null on success.</summary>
    void OnDiskWaitEnded(DiskWait wait, Exception? failure);

    /// <summary>The file is up to date, and other nodes have the data that only this node kept, unless no node could take it.</summary>
    void OnHandedOver();

    /// <summary>Objects of this node are safe, so plain subscribers get them now.</summary>
    void OnAccepted(IReadOnlyList<OwnObject> objects);

    /// <summary>A topic has become durable, or this node has become or ceased to be one of its regular replicas.</summary>
    void OnDurableRoleChanged(DurableDeclaration topic, bool isReplica);

    /// <inheritdoc cref="INodeComponent.Flush"/>
    void Flush();
}
