namespace HyperToken.Seeds;

/// <summary>Finds bootstrap peers. A peer asks its sources again as long as it knows nobody, so the answer may change.</summary>
public interface ISeedSource
{
    /// <summary>
    /// Returns addresses of peers: <c>ws://host:port/overlay</c> or <c>wss://…</c>. The asking peer's own address may be among them.
    /// </summary>
    /// <param name="stop">Ends the search early.</param>
    /// <exception cref="SeedException">The source has no answer now. The peer asks again later.</exception>
    Task<IReadOnlyList<string>> FindAsync(CancellationToken stop);
}

/// <summary>
/// Lists the members of a cluster from memory, so the peer can poll it in every round of its <see cref="SeedKeeper"/>. Membership changes
/// are routine, and the cluster reports failures itself, so the peer warns only of repeated failures.
/// </summary>
/// <remarks>A released public type implements it, so it keeps its namespace.</remarks>
internal interface IMemberSource : ISeedSource;
