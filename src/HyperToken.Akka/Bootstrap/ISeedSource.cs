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
