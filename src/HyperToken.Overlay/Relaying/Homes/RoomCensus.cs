using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>Lists the rooms of the whole network for an operator, by asking all relays.</summary>
internal sealed class RoomCensus(RoomPlacement placement, OpenRooms openRooms, RoomList rooms, RoomArchive archive, RoomChannel channel)
{
    private const int MaxListed = 100;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private readonly List<Action<int, CensusRoom[]>> _callers = [];
    private readonly List<Census> _responses = [];
    private readonly HashSet<RemoteRelay> _awaited = [];

    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>
    /// Reports the number of rooms, and the largest. Above a hundred, the number is an estimate while rooms change homes.
    /// </summary>
    public void Take(Action<int, CensusRoom[]> report, Instant now)
    {
        _callers.Add(report);
        if (_callers.Count > 1)
            return;

        NextDeadline = now + Timeout;
        _awaited.UnionWith(placement.Others);
        channel.Send(_awaited, new RoomMessage { WantsCensus = true }, now);
        Advance(now);
    }

    public void OnRequest(RemoteRelay from, Instant now)
    {
        var own = OfThisRelay();
        var fitting = Pagination.Split(own.Largest, channel.PageBytes).FirstOrDefault([]);
        channel.Send(from, new RoomMessage { Census = new Census { HomeCount = own.HomeCount, Largest = { fitting } } }, now);
    }

    public void OnResponse(RemoteRelay from, Census census, Instant now)
    {
        if (_awaited.Remove(from))
            _responses.Add(census);

        Advance(now);
    }

    public void Advance(Instant now)
    {
        if (_callers.Count == 0 || (_awaited.Count > 0 && now < NextDeadline))
            return;

        Census[] all = [OfThisRelay(), .. _responses];
        var listed = all.SelectMany(each => each.Largest).OrderByDescending(room => room.Size).DistinctBy(room => room.Code).ToArray();
        var relayCount = all.Length + _awaited.Count;
        var estimate = all.Average(each => each.HomeCount) * relayCount / Math.Min(RoomPlacement.HomeCount, relayCount);
        var count = all.All(each => each.Largest.Count >= each.HomeCount) && listed.Length < MaxListed ? 0 : (int)Math.Round(estimate);
        _callers.ForEach(report => report(Math.Max(count, listed.Length), [.. listed.Take(MaxListed)]));
        _callers.Clear();
        _responses.Clear();
        _awaited.Clear();
        NextDeadline = Instant.Never;
    }

    private static CensusRoom Describe(string code, int size, KeptState state) =>
        new() { Code = code, Size = size, Characters = state.Characters, KeepMs = (ulong)state.Retention.TotalMilliseconds };

    private Census OfThisRelay()
    {
        var inMemory = rooms.All.Where(room => room.Exists).ToArray();
        var largest = inMemory.OrderByDescending(room => room.Size).Select(room => Describe(room.Code, room.Size, KeptState.Of(room)))
            .Concat(archive.Stored.Select(each => Describe(each.Key, size: 0, each.Value)));
        return new Census { HomeCount = archive.Stored.Count + inMemory.Count(IsHome), Largest = { largest.Take(MaxListed) } };

        bool IsHome(Room room) =>
            (openRooms.Find(room.Code) is { } open ? openRooms.HomesOf(open) : placement.HomesOf(room.Code)).IncludesSelf;
    }
}
