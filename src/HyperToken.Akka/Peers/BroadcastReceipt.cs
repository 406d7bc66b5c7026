using Akka.Actor;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Peers;

/// <summary>A broadcast is on its way.</summary>
/// <param name="Id">The message.</param>
/// <param name="SentTo">The number of contacts that this peer has sent it to; 0 if the peer has no contacts.</param>
public sealed record BroadcastReceipt(MessageId Id, int SentTo) : INoSerializationVerificationNeeded;
