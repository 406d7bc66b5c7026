namespace HyperToken;

/// <summary>How far <see cref="HyperTokenPeer.DrainAsync(IProgress{DrainProgress}, CancellationToken)"/> is.</summary>
/// <param name="Remaining">The number of messages, cursors, rooms, removed users and claims that other nodes have yet to copy.</param>
/// <param name="Description">The same in words, such as "1,200 durable messages still to copy".</param>
public sealed record DrainProgress(long Remaining, string Description);
