using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// The keepers that have missed a time-out while a peer catches up or hands over. They may only stall, so the peer asks them again,
/// even after its routing table has evicted them.
/// </summary>
internal sealed class KeeperSilence
{
    /// <summary>How long the life cycle is made to wait. Together with its own patience, this outlasts a stall of 30 seconds.</summary>
    private static readonly TimeSpan StallLimit = TimeSpan.FromSeconds(27);

    /// <summary>A keeper that has left refuses the next request within this time. The dial of one that stalls fails only later.</summary>
    private static readonly TimeSpan RefusalTime = TimeSpan.FromSeconds(1);

    private readonly Dictionary<PeerId, Silence> _silences = [];

    public IEnumerable<Contact> Contacts => _silences.Values.Select(silence => silence.Keeper);

    /// <summary>Returns the time of a keeper's first time-out, or null if it has had none.</summary>
    public Instant? Since(in PeerId keeper) => _silences.GetValueOrDefault(keeper)?.Since;

    /// <summary>Records a time-out. Returns false if the keeper has been silent for so long that it is no longer expected back.</summary>
    public bool OnTimeout(Contact keeper, Instant now)
    {
        var since = Since(keeper.Id) ?? now;
        _silences[keeper.Id] = new Silence(keeper, since, Length: now - since);
        return now - since < NodeLifeCycle.PartitionTimeout;
    }

    /// <summary>Whether a request that cannot be sent now is explained by a stall, rather than by the keeper having left.</summary>
    public bool IsStalled(in PeerId keeper, Instant now) => Since(keeper) is { } since && now - since > RefusalTime;

    public void Forget(in PeerId keeper) => _silences.Remove(keeper);

    public void Clear() => _silences.Clear();

    /// <summary>Adds to a holding which of the keepers that it waits for are silent.</summary>
    public Holding Explain(Holding holding, IEnumerable<PeerId> awaited)
    {
        var silences = awaited.Select(keeper => _silences.GetValueOrDefault(keeper)).OfType<Silence>().ToList();
        return holding with
        {
            SilentNode = silences.Find(silence => silence.Length < StallLimit)?.Keeper.ToString(),
            Obstacle = LifeCycleText.OfSilence(silences.Select(silence => silence.Keeper.ToString())),
        };
    }

    private sealed record Silence(Contact Keeper, Instant Since, TimeSpan Length);
}
