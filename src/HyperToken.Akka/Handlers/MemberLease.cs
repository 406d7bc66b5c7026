using HyperToken.Messaging.Topics;
using HyperToken.Overlay;
using HyperToken.Peers;

namespace HyperToken.Handlers;

/// <summary>
/// Holds the time until which no other member of the group can be given the same message. The topics' actor writes the time, and the
/// member reads it from any thread.
/// </summary>
internal sealed class MemberLease(Instant leaseUntil, PeerClock clock) : ILeaseCopy
{
    private long _untilMicros = leaseUntil.Micros;

    /// <summary>Whether another member may have been given the message by now.</summary>
    public bool HasEnded => clock.Now.Micros >= Volatile.Read(ref _untilMicros);

    public void Update(Instant leaseUntil) => Volatile.Write(ref _untilMicros, leaseUntil.Micros);
}
