using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Asks clients for new tokens in time. A client whose token has expired enters no further room, and is disconnected.
/// The relay asks, and not the page, because browsers throttle the timers of hidden pages.
/// </summary>
internal sealed class TokenExpiry(ClientList clients, Evictions evictions)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>The relay first asks this long before the expiry, or at half of a shorter token's lifetime.</summary>
    private static readonly TimeSpan RenewalLead = TimeSpan.FromMinutes(1);

    /// <summary>A page gives up if its first room refuses it, so that must not depend on the last milliseconds of its token.</summary>
    private static readonly TimeSpan FirstRoomGrace = TimeSpan.FromSeconds(10);

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    public static bool AllowsEntering(RelayClient client, Instant now) =>
        now < client.Traits.ExpiresAt || (client.Audience is null && now < client.FirstRoomDeadline);

    public void OnConnected(RelayClient client, Instant now)
    {
        if (client.Traits.ExpiresAt == Instant.Never)
            return;

        client.FirstRoomDeadline = client.Traits.SkipsLobby ? now + FirstRoomGrace : now;
        ScheduleRenewal(client, now);
        NextDeadline = Instant.Min(NextDeadline, now + CheckInterval);
    }

    public void Renew(RelayClient client, TokenRenewal renewal, Instant now)
    {
        // A pending room request still has the permit of the old token.
        var hasSameRights = client.PendingRoomRequest is null && client.Traits.LobbyPermit == renewal.Lobby
            && (client.Room is null || client.Permit == renewal.Room) && client.Channels?.AreUnchangedBy(renewal) != false;
        if (!hasSameRights)
        {
            evictions.Add(client, EvictionReason.RightsChanged, now);
            return;
        }

        client.Traits = client.Traits with { ExpiresAt = renewal.ExpiresAt };
        ScheduleRenewal(client, now);
    }

    public void Advance(Instant now)
    {
        if (now < NextDeadline)
            return;

        NextDeadline = Instant.Never;
        foreach (var client in clients.All.Where(client => client.Traits.ExpiresAt != Instant.Never))
        {
            NextDeadline = now + CheckInterval;
            if (client.Traits.ExpiresAt <= now)
            {
                evictions.Add(client, EvictionReason.TokenExpired, now);
            }
            else if (client.Traits.RenewsToken && client.RenewalDueAt <= now)
            {
                client.Send(ServerNotices.TokenWanted(), Urgency.Certain);
                ScheduleRenewal(client, now);
            }
        }
    }

    /// <summary>Each attempt halves the remaining time, because the issuer may be down or the page may have its old token cached.</summary>
    private static void ScheduleRenewal(RelayClient client, Instant now)
    {
        var expiresAt = client.Traits.ExpiresAt;
        client.RenewalDueAt = Instant.Max(now + ((expiresAt - now) / 2), expiresAt - RenewalLead);
    }
}
