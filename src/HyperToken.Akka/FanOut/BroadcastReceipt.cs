using Akka.Actor;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Peers;

/// <summary>The result of publishing a broadcast. It means that the message is on its way, not that it has arrived.</summary>
/// <param name="Id">The message.</param>
/// <param name="SentTo">The number of contacts that this peer has sent it to; 0 if the peer has no contacts.</param>
public sealed record BroadcastReceipt(MessageId Id, int SentTo) : INoSerializationVerificationNeeded;
