using Akka.Actor;
using Akka.Event;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.FanOut;

/// <summary>Asks the peer to resend a frame, because the <see cref="PackStream"/> found its link closed.</summary>
internal sealed record SendAgain(Contact To, Frame Frame) : IDeadLetterSuppression, INoSerializationVerificationNeeded;
