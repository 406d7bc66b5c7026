using HyperToken.Overlay;
using HyperToken.Overlay.Identity;

namespace HyperToken.Simulation.Channels;

/// <summary>A channel of a simulation, with the peers that may join it, and its broadcasts by number.</summary>
internal sealed class SimulatedChannel
{
    public SimulatedChannel(string name, IEnumerable<int> peers, int broadcasts)
    {
        Id = ChannelId.Of(name);
        Members = [.. peers.Select(peer => new SimulatedMember(this, peer))];
        Publications = new Publication?[broadcasts];
    }

    public ChannelId Id { get; }

    public SimulatedMember[] Members { get; }

    /// <summary>An entry is null until its broadcast is published, and stays so if that was refused or its origin was away.</summary>
    public Publication?[] Publications { get; }

    public bool IsLarge { get; init; }

    /// <summary>Returns the broadcasts that a member is owed: those of others since its join completed.</summary>
    public IEnumerable<Publication> OwedTo(Stay stay) =>
        Publications.OfType<Publication>().Where(each => each.Origin != stay && stay.JoinedAt <= each.At);

    /// <summary>Whether a member could still get a broadcast from another one.</summary>
    public bool IsHeld(Publication publication, Func<Stay, bool> wouldPassOn) => Members.Any(member =>
        member.Stay is { } stay && wouldPassOn(stay) && (stay == publication.Origin || stay.LatencyMicros[publication.Number] != 0));
}

/// <summary>A broadcast in a channel.</summary>
internal sealed record Publication(int Number, Stay Origin, Instant At);

/// <summary>One peer's application in one channel. Only that peer's worker changes it.</summary>
internal sealed class SimulatedMember(SimulatedChannel channel, int peer)
{
    public SimulatedChannel Channel => channel;

    public int Peer => peer;

    /// <summary>Whether it joins while the broadcasts are published, and not before.</summary>
    public bool IsLate { get; set; }

    /// <summary>Whether the application wants to be a member. It then joins after each start of its peer.</summary>
    public bool IsWanted { get; set; }

    /// <summary>Null while the peer is down or has left.</summary>
    public Stay? Stay { get; set; }

    /// <summary>Whether it has begun to leave. It can join again only when that has completed.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>The result of its latest search for other members, or null.</summary>
    public IReadOnlyList<PeerId>? Listed { get; set; }
}

/// <summary>The time from a join to the next leave or crash.</summary>
internal sealed class Stay(int peer, Instant beganAt, int broadcasts)
{
    public int Peer => peer;

    public Instant BeganAt => beganAt;

    /// <summary>When the join completed.</summary>
    public Instant JoinedAt { get; set; } = Instant.Never;

    public Instant FirstMessageAt { get; set; } = Instant.Never;

    public bool HadHostileCarrier { get; set; }

    /// <summary>The time from publishing to delivery for each broadcast, or 0 if that has not arrived.</summary>
    public int[] LatencyMicros { get; } = new int[broadcasts];
}
