using Akka.Actor;
using Akka.Event;

namespace HyperToken;

/// <summary>
/// A message among our own actors, which never leaves the process. Timers, answers and frames are still under way whenever a lookup, a link
/// or a peer stops, so they are no dead letters worth logging. A caller learns of a stopped peer by <see cref="PeerUnavailableException"/>.
/// </summary>
internal interface IInternalMessage : IDeadLetterSuppression, INoSerializationVerificationNeeded;
