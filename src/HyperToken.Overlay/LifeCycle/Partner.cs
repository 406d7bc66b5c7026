namespace HyperToken.Overlay.LifeCycle;

/// <summary>
/// Another node on which this one depends: a member of its cluster, or a relay that has rooms. No node may be stopped while a partner
/// is silent, because nobody knows what that partner has, or whether it will return.
/// </summary>
/// <param name="Name">Its name for the operator.</param>
/// <param name="Prefix">The first 64 bits of its peer's id, or 0 if it is not known to run a peer.</param>
/// <param name="IsSilent">Whether this node has noticed that it does not respond.</param>
internal sealed record Partner(string Name, ulong Prefix, bool IsSilent);
