using HyperToken.Overlay.Relaying;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// The memory that all rooms of a relay share. A relay rejects its own clients at the limit. It accepts up to twice the limit from other
/// relays, because relays check the limit concurrently and all replicas must converge.
/// </summary>
internal sealed class RoomBudget(RoomSettings settings)
{
    /// <summary>The share of a limit at which the host warns.</summary>
    public const double WarningShare = 0.8;

    private const int MaxHeldBytes = 32 << 20;

    /// <summary>Whether the memory has been nearly full, or too full for something. The host warns, and resets this.</summary>
    public bool WasScarce { get; set; }

    /// <summary>The bytes of all member profiles and all room state.</summary>
    public long Bytes { get; private set; }

    /// <summary>The bytes of state that is retained after the last member has left.</summary>
    public long RetainedBytes { get; private set; }

    /// <summary>The posts (members' broadcasts) that all rooms retain, oldest first.</summary>
    public LinkedList<RoomPost> Posts { get; } = [];

    public long HistoryBytes { get; set; }

    /// <summary>The bytes of posts that wait for earlier ones.</summary>
    public long OutOfOrderBytes { get; set; }

    /// <summary>Returns the factor for a limit: 1 for this relay's clients, and 2 for data that another relay has accepted.</summary>
    public static long LimitFactor(bool isOwn) => isOwn ? 1 : 2;

    public bool CanBufferOutOfOrder(long bytes) => OutOfOrderBytes + bytes <= settings.Memory.Scale(MaxHeldBytes);

    /// <summary>Whether more bytes fit. State that outlives its room's last member may use only half of the limit.</summary>
    public bool HasCapacityFor(long bytes, bool isRetained, bool isOwn)
    {
        var limit = settings.MaxBytes * LimitFactor(isOwn);
        WasScarce |= bytes > 0 && Math.Max(Bytes + bytes, isRetained ? 2 * (RetainedBytes + bytes) : 0) > WarningShare * settings.MaxBytes;
        return bytes <= 0 || (Bytes + bytes <= limit && (!isRetained || RetainedBytes + bytes <= limit / 2));
    }

    /// <summary>Returns the reason to reject a member's profile, or null if it fits.</summary>
    public string? CheckProfile(Room? room, string id, string profileJson, bool isOwn)
    {
        var oldProfile = room?.Members.Find(id)?.State.Me ?? "";
        var total = (room?.Members.ProfileLength ?? 0) + profileJson.Length - oldProfile.Length;
        return profileJson.Length > oldProfile.Length && total > settings.MaxProfileBytes * LimitFactor(isOwn)
            ? "The room has no space left for this 'me'"
            : HasCapacityFor(RoomMember.ProfileBytesOf(profileJson) - RoomMember.ProfileBytesOf(oldProfile), isRetained: false, isOwn)
                ? null
                : "The relay has no memory left for rooms";
    }

    /// <summary>Reserves memory, or releases it if the number is negative.</summary>
    public void Add(long bytes, bool isRetained)
    {
        Bytes += bytes;
        if (isRetained)
            RetainedBytes += bytes;
    }
}
