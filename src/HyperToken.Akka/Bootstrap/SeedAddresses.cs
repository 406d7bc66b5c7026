using HyperToken.Overlay;
using HyperToken.Seeds;

namespace HyperToken.Bootstrap;

/// <summary>
/// Collects the addresses from all sources. It asks the sources once a minute, and on every call while the peer knows nobody. A source of
/// cluster members is asked on every call once it has answered.
/// </summary>
internal sealed class SeedAddresses(IReadOnlyList<ISeedSource> sources)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMinutes(1);
    private readonly IReadOnlyList<string>?[] _addressesBySource = new IReadOnlyList<string>?[sources.Count];
    private Instant _due = Instant.Zero;

    /// <summary>Whether every source has answered at least once.</summary>
    public bool HaveAllSourcesAnswered => !_addressesBySource.Contains(null);

    /// <summary>Whether the peer looks only among the members of a cluster.</summary>
    public bool AreClusterMembersOnly => sources is [IMemberSource];

    /// <summary>Whether an address is that of a member of the cluster.</summary>
    public bool IsMember(string address) =>
        sources.Zip(_addressesBySource).Any(source => source is (IMemberSource, { } named) && named.Contains(address));

    /// <summary>Returns every address once, in random order. For a source that does not answer, its last answer counts.</summary>
    /// <param name="isUrgent">Whether the peer knows nobody.</param>
    /// <param name="now">The time.</param>
    /// <param name="onFailure">Called with the reason when a source does not answer.</param>
    /// <param name="warn">Called when a source has skipped a part of its input.</param>
    /// <param name="stop">Ends the search early.</param>
    public async Task<IReadOnlyList<string>> FindAsync(
        bool isUrgent, Instant now, Action<string> onFailure, Action<string> warn, CancellationToken stop)
    {
        var areAllDue = isUrgent || now >= _due;
        if (areAllDue)
            _due = now + PollInterval;

        for (var i = 0; i < sources.Count; i++)
        {
            var isDue = areAllDue || (sources[i] is IMemberSource && _addressesBySource[i] is not null);
            if (!isDue || await AskAsync(sources[i], onFailure, stop).ConfigureAwait(false) is not { } named)
                continue;

            _addressesBySource[i] = named;
            if (sources[i] is FileSeeds { Warning: { } warning })
                warn(warning);
        }

        string[] all = [.. _addressesBySource.SelectMany(addresses => addresses ?? []).Distinct()];
        Random.Shared.Shuffle(all);
        return all;
    }

    private static async Task<IReadOnlyList<string>?> AskAsync(ISeedSource source, Action<string> onFailure, CancellationToken stop)
    {
        try
        {
            // The system cannot cancel the lookup of a name, and a peer that stops must not wait for it.
            return await source.FindAsync(stop).WaitAsync(stop).ConfigureAwait(false);
        }
        catch (Exception noAnswer)
        {
            stop.ThrowIfCancellationRequested();

            // Applications bring their own sources, which may throw anything. The search goes on with the others.
            onFailure(noAnswer.Message);
            return null;
        }
    }
}
