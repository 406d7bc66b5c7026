using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// One replica of a room's shared state, a last-writer-wins map. For each key the entry with the highest stamp (a timestamp) wins, so
/// replicas converge regardless of order and duplicates. Entries are shared, and must not be changed.
/// </summary>
internal sealed class RoomState
{
    /// <summary>The limit that members observe for the total length of keys and values.</summary>
    public const int MaxCharacters = 256 << 10;

    /// <summary>Lower stamps belong to keys that were created in a provisional room.</summary>
    public const double MinClockStamp = 1;

    /// <summary>A deleted key leaves a tombstone, so that an older write cannot bring it back.</summary>
    public const int MaxTombstones = 1000;

    /// <summary>The approximate memory of an entry, apart from its strings.</summary>
    private const int EntryCost = 160;

    /// <summary>The year 2248 in Unix milliseconds. Without a limit, one huge stamp could block all later writes.</summary>
    private const double MaxPlausibleTime = 1L << 43;

    private static readonly Comparer<StateEntry> ByAge = Comparer<StateEntry>.Create((one, other) =>
        one.Stamp != other.Stamp ? one.Stamp.CompareTo(other.Stamp) : string.CompareOrdinal(one.Key, other.Key));

    private readonly Dictionary<string, StateEntry> _entries = [];
    private readonly SortedSet<StateEntry> _tombstones = new(ByAge);
    private long _tombstoneCharacters;
    private ServerMessage? _snapshot;

    public IReadOnlyCollection<StateEntry> Entries => _entries.Values;

    public bool IsEmpty => _entries.Count == 0;

    /// <summary>The length of the keys that have a value, and of their values.</summary>
    public long Characters { get; private set; }

    /// <summary>About how much memory the entries take.</summary>
    public long Bytes => (sizeof(char) * (Characters + _tombstoneCharacters)) + ((long)EntryCost * _entries.Count);

    /// <summary>A hash of all entries, to compare replicas.</summary>
    public ulong Digest { get; private set; }

    public StampRange Stamps { get; private set; }

    public double LastStamp => Stamps.Last;

    /// <summary>All entries as one message. Members that enter share it until the next change.</summary>
    public ServerMessage Snapshot => _snapshot ??= RoomNotices.StateSnapshot(_entries.Values, Stamps.First, Stamps.Forgotten);

    /// <summary>
    /// Returns the time in Unix milliseconds, raised if necessary above the given stamp. A random fraction breaks ties between writers.
    /// </summary>
    public static double StampAfter(double stamp, DateTimeOffset now, ulong random) =>
        Math.Max(now.ToUnixTimeMilliseconds(), Math.Floor(stamp) + 1) + (random % 1024 / 1024.0);

    /// <summary>
    /// Returns the stamp for keys that a member creates in a provisional room. It is below every clock's stamp, and falls with time: a
    /// value that was created provisionally long ago must withstand a later default too.
    /// </summary>
    public static double NewKeyStamp(DateTimeOffset enteredAt) => MinClockStamp - (enteredAt.ToUnixTimeMilliseconds() / MaxPlausibleTime);

    /// <summary>Whether a stamp or a member's rank (its time of joining) is a plausible time, or not far above the highest known.</summary>
    public static bool IsPlausible(double stamp, double highest) => stamp > 0 && stamp <= Math.Max(MaxPlausibleTime, highest + (1 << 20));

    /// <summary>Whether pages can read an entry.</summary>
    public static bool IsValid(StateEntry entry) =>
        double.IsFinite(entry.Stamp) && (entry.Value.Length == 0 || MemberMessage.IsJson(entry.Value));

    public static bool Replaces(StateEntry entry, StateEntry? known) => known is null
        || entry.Stamp > known.Stamp || (entry.Stamp == known.Stamp && string.CompareOrdinal(entry.Value, known.Value) > 0);

    /// <summary>Returns the FNV-1a hash of a text and a number, mixed so that sums of such hashes do not cancel out.</summary>
    public static ulong HashOf(string text, ulong number)
    {
        var hash = 0xcbf29ce484222325;
        foreach (var character in text)
            hash = (hash ^ character) * 0x100000001b3;

        return new RandomSource(hash ^ number).NextBits();
    }

    public StateEntry? Find(string key) => _entries.GetValueOrDefault(key);

    /// <summary>Returns what the state has for the keys of these entries.</summary>
    public IEnumerable<StateEntry> CurrentEntriesFor(IEnumerable<StateEntry> entries) =>
        entries.Select(entry => entry.Key).Distinct().Select(Find).OfType<StateEntry>();

    /// <summary>
    /// Returns the stamp for a write in a provisional room: the next one after the entry that it replaces. The write thus wins against that
    /// entry, but loses against any that this replica has missed. The stamp alone carries this order, also in files.
    /// </summary>
    /// <remarks>
    /// A state that is full of tombstones forgets the oldest. With its key's old stamp, a deletion would be forgotten before it has spread,
    /// so it comes after half of them.
    /// </remarks>
    public double ProvisionalStamp(string key, string value, double newKeyStamp)
    {
        if (Find(key) is not { } known)
            return newKeyStamp;

        var lowest = value.Length == 0 && _tombstones.Count == MaxTombstones ? _tombstones.ElementAt(MaxTombstones / 2).Stamp : 0;
        return Math.BitIncrement(Math.Max(known.Stamp, lowest));
    }

    /// <summary>Whether an entry would replace the one for its key.</summary>
    public bool IsNewer(StateEntry entry) => Replaces(entry, Find(entry.Key));

    public long CharactersAddedBy(StateEntry entry) => LengthOf(entry) - LengthOf(Find(entry.Key));

    public long MaxBytesAddedBy(StateEntry entry) => Find(entry.Key) is { } known
        ? sizeof(char) * (long)(entry.Value.Length - known.Value.Length)
        : EntryCost + (sizeof(char) * ((long)entry.Key.Length + entry.Value.Length));

    /// <summary>Replaces the entry for a key.</summary>
    public void Set(StateEntry entry)
    {
        Remove(entry.Key);
        _entries.Add(entry.Key, entry);
        Account(entry, 1);
        Include(new StampRange(entry.Stamp, entry.Stamp, Forgotten: 0));
        if (entry.Value.Length == 0)
            _tombstones.Add(entry);

        while (_tombstones.Count > MaxTombstones || _tombstoneCharacters > MaxCharacters)
        {
            Include(Stamps with { Forgotten = _tombstones.Min!.Stamp });
            Remove(_tombstones.Min.Key);
        }

        // A dictionary keeps the memory of removed entries, which no budget counts.
        if (_entries.Capacity > 64 + (4 * _entries.Count))
            _entries.TrimExcess();
    }

    /// <summary>Records the stamps of a snapshot whose entries are merged.</summary>
    public void Include(StampRange stamps)
    {
        var before = Stamps;
        Stamps = Stamps.Union(stamps);
        if (Stamps != before)
            _snapshot = null;
    }

    /// <summary>Frees the <see cref="Snapshot"/> of a room that nobody is in.</summary>
    public void DropSnapshot() => _snapshot = null;

    /// <summary>Removes a key without leaving a tombstone.</summary>
    public void Remove(string key)
    {
        if (!_entries.Remove(key, out var entry))
            return;

        Account(entry, -1);
        _tombstones.Remove(entry);
    }

    private static long LengthOf(StateEntry? entry) => entry is { Value.Length: > 0 } ? entry.Key.Length + entry.Value.Length : 0;

    private void Account(StateEntry entry, int sign)
    {
        Characters += sign * LengthOf(entry);
        if (entry.Value.Length == 0)
            _tombstoneCharacters += sign * entry.Key.Length;

        Digest ^= HashOf(entry.Key, HashOf(entry.Value, BitConverter.DoubleToUInt64Bits(entry.Stamp)));
        _snapshot = null;
    }
}
