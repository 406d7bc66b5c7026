namespace HyperToken.Peers;

/// <summary>
/// This peer was asleep or cut off for about as long as other peers keep broadcasts, or longer. So it may have missed some that nobody can
/// count any more. Those of the end of that time still arrive, and <see cref="MessagesMissed"/> may later count some of the others. An
/// application that builds its state from broadcasts should fetch that state anew.
/// </summary>
/// <param name="From">The start of that time, by this machine's clock. It is earlier if the peer cannot tell exactly.</param>
/// <param name="To">When the peer was in contact again.</param>
public sealed record MessagesPossiblyMissed(DateTimeOffset From, DateTimeOffset To) : IPeerEvent;
