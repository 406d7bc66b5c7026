using Akka.Actor;
using Akka.Event;

namespace HyperToken.Common;

/// <summary>
/// Marks a message between HyperToken's actors that never leaves the process. Timers, responses and frames are routinely in flight when a
/// lookup, link or peer stops, so they are not logged as dead letters. Callers of a stopped peer get a
/// <see cref="PeerUnavailableException"/>.
/// </summary>
internal interface IInternalMessage : IDeadLetterSuppression, INoSerializationVerificationNeeded;
