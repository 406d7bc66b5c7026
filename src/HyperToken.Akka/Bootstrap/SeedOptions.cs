namespace HyperToken.Seeds;

/// <summary>Says where a <see cref="SeedKeeper"/> finds bootstrap peers, and where it saves contacts for the next start.</summary>
public sealed record SeedOptions
{
    /// <summary>
    /// The sources of bootstrap peers. Without any, the peer joins through its saved contacts, or is the first of its network.
    /// </summary>
    public IReadOnlyList<ISeedSource> Sources { get; init; } = [];

    /// <summary>
    /// A file for the addresses of up to 100 known peers. The peer tries them when none of the <see cref="Sources"/> leads to a peer, so it
    /// finds its network even if every bootstrap peer is gone. By default, nothing is saved.
    /// </summary>
    public string? ContactsPath { get; init; }

    /// <summary>
    /// Called for every event, one at a time. It must not throw: that ends the search, and disposing the keeper throws it again.
    /// </summary>
    public Action<ISeedEvent>? Report { get; init; }

    /// <summary>Whether events go only to <see cref="Report"/> and not to the log. Set it if both print to the same output.</summary>
    internal bool SuppressesLogging { get; init; }
}
