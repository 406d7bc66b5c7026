using HyperToken.Seeds;

namespace HyperToken.Bootstrap;

/// <summary>
/// Lists the members of a cluster from memory, so the peer can poll it in every round of its <see cref="SeedKeeper"/>. Membership changes
/// are routine, and the cluster reports failures itself, so the peer warns only of repeated failures.
/// </summary>
internal interface IMemberSource : ISeedSource;
