using HyperToken.Overlay.Relaying;

namespace HyperToken.Rooms.Relaying;

/// <summary>The rooms that this relay has open.</summary>
internal sealed class OpenRooms(RelaySettings settings, RoomPlacement placement, RoomArchive archive, RelayCounters counters)
{
    private const int Capacity = 100_000;

    private readonly Dictionary<string, OpenRoom> _rooms = [];

    public IReadOnlyCollection<OpenRoom> All => _rooms.Values;

    public bool IsNearlyFull => _rooms.Count > RoomBudget.WarningShare * settings.Rooms.Memory.Scale(Capacity);

    public OpenRoom? Find(string code) => _rooms.GetValueOrDefault(code);

    /// <summary>Opens a room, or keeps it open. Returns null if too many are open, or its stored state cannot be loaded.</summary>
    public OpenRoom? TryOpen(string code, Instant now)
    {
        if (!_rooms.TryGetValue(code, out var open))
        {
            if (_rooms.Count >= settings.Rooms.Memory.Scale(Capacity) || !archive.TryLoad(code, now))
            {
                counters.OverLimit++;
                return null;
            }

            open = new OpenRoom(code, now) { Homes = placement.HomesOf(code), ViewVersion = placement.Version };
            _rooms.Add(code, open);
        }

        open.KeepOpen(now);
        return open;
    }

    public Homes HomesOf(OpenRoom open)
    {
        if (open.ViewVersion != placement.Version)
        {
            open.Homes = placement.HomesOf(open.Code);
            open.ViewVersion = placement.Version;
            open.IsMoving = true;
        }

        return open.Homes;
    }

    public void Remove(OpenRoom open) => _rooms.Remove(open.Code);
}
