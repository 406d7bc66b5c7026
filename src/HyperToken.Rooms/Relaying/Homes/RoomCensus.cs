using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>Lists the rooms of the whole network for an operator, by asking all relays.</summary>
internal sealed class RoomCensus(
    RoomPlacement placement, MissingRelays missing, UnmetRelays unmet, OpenRooms openRooms, RoomList rooms, RoomArchive archive,
    RoomChannel channel)
{
    private const int MaxListed = 100;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private readonly List<Action<RoomCount>> _callers = [];
    private readonly List<Census> _responses = [];
    private readonly HashSet<RemoteRelay> _awaited = [];

    public Instant NextDeadline { get; private set; } = Instant.Never;

    public void Take(Action<RoomCount> report, Instant now)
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
        var estimate = (double)all.Sum(each => (long)each.HomeCount) / Math.Min(RoomPlacement.HomeCount, all.Length);
        var count = all.All(each => each.Largest.Count >= each.HomeCount) && listed.Length < MaxListed ? 0 : (int)Math.Round(estimate);
        var isPartial = _awaited.Count > 0 || missing.Expected.Any() || unmet.MayExist || archive.IsListing;
        var result = new RoomCount(Math.Max(count, listed.Length), [.. listed.Take(MaxListed)], isPartial);
        _callers.ForEach(report => report(result));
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

/// <summary>The result of a <see cref="RoomCensus"/>.</summary>
/// <param name="Count">The number of rooms at the relays that have responded. Above a hundred, it is an estimate while rooms move.</param>
/// <param name="Largest">The largest of those rooms.</param>
/// <param name="IsPartial">Whether relays that have not responded, or are not known yet, may have further rooms.</param>
internal sealed record RoomCount(int Count, CensusRoom[] Largest, bool IsPartial);
