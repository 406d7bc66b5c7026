using Akka.Actor;
using Akka.Dispatch.SysMsg;
using HyperToken.Runtime;

namespace HyperToken.TopicHosts;

/// <summary>
/// The sender of a request from another node, as subscribers see it. It serializes a response like a topic message, and sends it in parts,
/// because Akka.Remote drops a message that exceeds its frame size.
/// </summary>
internal sealed class RemoteRequester(ExtendedActorSystem system, TopicWriter writer, IInternalActorRef requester, string topic)
    : MinimalActorRef
{
    public override ActorPath Path => requester.Path;

    public override IActorRefProvider Provider => system.Provider;

    public override bool IsLocal => false;

    public override void SendSystemMessage(ISystemMessage message) => requester.SendSystemMessage(message);

    protected override void TellInternal(object message, IActorRef sender)
    {
        var inbox = system.Provider.ResolveActorRef(ResponseInbox.InboxPathOf(Path));
        foreach (var part in PartsOf(message))
            inbox.Tell(part, sender);
    }

    private IEnumerable<byte[]> PartsOf(object response)
    {
        var runtime = PeerRuntime.For(system);
        var maxBytes = runtime.Settings.Peer.Broadcast.MaxPayloadBytes;
        string reason;
        try
        {
            var payload = writer.Write(topic, response, sender: null, isSelective: false);
            if (payload.Length <= maxBytes)
                return ResponseParts.Split(payload);

            reason = $"It has {payload.Length} bytes, and the answering node's hypertoken.broadcast.max-payload allows {maxBytes}.";
        }
        catch (Exception unwritable)
        {
            // Tell never throws, whatever an application's serializer does.
            reason = $"A {response?.GetType()} cannot be written: {unwritable.Message}";
        }

        runtime.LimitLog.WarnOf(nameof(RemoteRequester), $"An answer to a question of topic '{topic}' is not sent: {reason}");
        return [ResponseParts.EncodeRefusal(reason)];
    }
}
