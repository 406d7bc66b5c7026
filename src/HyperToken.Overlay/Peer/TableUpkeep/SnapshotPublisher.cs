using HyperToken.Overlay.Kademlia;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Publishes snapshots of a routing table at a limited rate. Hosts read its deadline after every frame, so it is a mutable struct, which
/// saves an indirection: keep it in a field and never copy it.
/// </summary>
internal struct SnapshotPublisher(NeighbourSnapshot initial, TimeSpan interval)
{
    private Instant _publishedAt = new(long.MinValue / 2);
    private bool _isUrgent;

    public NeighbourSnapshot Latest { get; private set; } = initial;

    public readonly Instant DueAt(RoutingTable table) => HasChanged(table) ? _publishedAt + interval : Instant.Never;

    /// <summary>Exempts the next snapshot from the rate limit.</summary>
    public void MarkUrgent() => _isUrgent = true;

    public void PublishIfDue(RoutingTable table, Instant now, IPeerOutput output)
    {
        if (HasChanged(table) && (_isUrgent || _publishedAt + interval <= now))
            Publish(table, now, output);
    }

    /// <summary>Publishes a snapshot at once, unless the table is unchanged.</summary>
    public void Publish(RoutingTable table, Instant now, IPeerOutput output)
    {
        var snapshot = table.Snapshot();
        if (ReferenceEquals(snapshot, Latest))
            return;

        Latest = snapshot;
        _publishedAt = now;
        _isUrgent = false;
        output.Signal(new SnapshotPublished(snapshot));
    }

    /// <summary>Any caller of <c>Snapshot</c> resets the table's own flag, so the table's cached snapshot is compared too.</summary>
    private readonly bool HasChanged(RoutingTable table) => table.HasChanged || !ReferenceEquals(table.Snapshot(), Latest);
}
