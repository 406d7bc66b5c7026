using HyperToken.Overlay;
using HyperToken.Overlay.Topics;
using HyperToken.Peers;

namespace HyperToken.Handlers;

/// <summary>
/// Holds the time until which no other member of the group can be given a message. The topics' actor writes it, and the member reads it
/// from any thread.
/// </summary>
internal sealed class MemberLease(Instant unmarkedUntil, PeerClock clock) : ILeaseCopy
{
    private long _untilMicros = unmarkedUntil.Micros;

    /// <summary>Whether another member may have been given the message by now.</summary>
    public bool HasEnded => clock.Now.Micros >= Volatile.Read(ref _untilMicros);

    public void Update(Instant unmarkedUntil) => Volatile.Write(ref _untilMicros, unmarkedUntil.Micros);
}
