using Akka.Actor;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken;

/// <summary>A message or a request of another peer, as the type that its receiver has asked for.</summary>
/// <param name="Message">The content.</param>
/// <param name="Body">The message as it has travelled, with its number, its target and its relay's client.</param>
public sealed record Received<T>(T Message, EnvelopeBody Body) : INoSerializationVerificationNeeded
{
    /// <summary>The peer that has written it, or the relay of the page that <see cref="EnvelopeBody.ClientId"/> names.</summary>
    public PeerId From => Body.Origin;
}
