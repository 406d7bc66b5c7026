using System.ComponentModel;

namespace HyperToken.Seeds;

/// <summary>Something that happened while a peer looked for its network.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface ISeedEvent;

/// <summary>The peer has joined its network.</summary>
/// <param name="Address">The address of the bootstrap peer that answered first.</param>
/// <param name="Contacts">How many peers it found: contacts of its table, or supernodes if it is a leaf.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SeedJoined(string Address, int Contacts) : ISeedEvent;

/// <summary>
/// A bootstrap peer, a source of bootstrap peers or the file of saved contacts could not be used. The peer will try it again.
/// </summary>
/// <param name="Message">What failed, and why.</param>
/// <param name="RetryAfter">How long the peer waits before it tries again.</param>
public sealed record SeedFailed(string Message, TimeSpan RetryAfter) : ISeedEvent
{
    /// <summary>Whether the peer is in its network in spite of this failure.</summary>
    public bool HasJoined { get; init; }
}
