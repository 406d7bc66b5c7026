using HyperToken.Messaging;
using HyperToken.Overlay.Identity;
using HyperToken.Runtime;

namespace HyperToken.TopicHosts;

/// <summary>The parts of a peer that its subscribers use.</summary>
internal sealed record SubscriberContext(PeerId Id, PeerRuntime Runtime, MessagingNode Node, LogHandle Log, PeerRequester Requester);
