using Google.Protobuf;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>The cursors that this node keeps, its own and those of other nodes: in memory, and in its file if it has one.</summary>
internal sealed class KeptCursors(LogContext context, StreamCatalog catalog, LogFile? file)
{
    public const int MaxCursors = 10_000;
    private const int MaxBytes = 16 << 20;

    private readonly Dictionary<CursorName, CursorCopy> _copies = [];
    private long _bytes;
    private bool _hasDropped;
    private CursorCopy[]? _stored;

    /// <summary>Grows whenever a cursor changes.</summary>
    public long Version { get; private set; }

    /// <summary>Whether <see cref="Known"/> is complete. It is not while the file cannot be read.</summary>
    public bool AreAllKnown => file is null || _stored is not null;

    public IReadOnlyCollection<CursorCopy> InMemory => _copies.Values;

    /// <summary>The cursors in memory, and the cursors in the file that have not been requested since the start.</summary>
    public IEnumerable<CursorCopy> Known =>
        InMemory.Concat((_stored ??= ReadStored())?.Where(copy => !_copies.ContainsKey(copy.Cursor.Name)) ?? []);

    /// <summary>Whether this node has run for the whole retention time, and has never dropped a cursor.</summary>
    public bool RemembersAll => !_hasDropped && context.Now - context.StartedAt >= context.Settings.KeepFor;

    /// <summary>Looks for a cursor of a group or of another member. Returns false if the file cannot be read.</summary>
    public bool TryFind(CursorName name, out Cursor? cursor)
    {
        var isRead = _copies.ContainsKey(name) || TryLoad(name);
        cursor = _copies.GetValueOrDefault(name)?.Cursor;
        return isRead;
    }

    /// <summary>Brings the cursors that are only in the file into memory, from where they are handed to other nodes.</summary>
    /// <returns>False if the file cannot be read.</returns>
    public bool TryLoadStored()
    {
        foreach (var copy in Known.Where(each => !_copies.ContainsKey(each.Cursor.Name)).ToArray())
            KeepStored(new Cursor(copy.Cursor));
        return AreAllKnown;
    }

    /// <summary>Adds the local copies of a cursor to a search. Returns false if the file cannot be read.</summary>
    public bool TryAddCopiesTo(CursorSearch search)
    {
        search.AddCopy(_copies.GetValueOrDefault(search.Name)?.Cursor);
        if (file is null || (!search.Name.IsGroup && search.Name.Node != context.Settings.NodeName))
            return true;
        if (!file.TryReadCursor(FileKeyOf(search.Name), out var bytes))
            return false;

        var stored = Parse(bytes);
        search.AddCopy(stored);
        search.HasDamagedCopy = bytes is not null && stored is null;

        // A group may have run on other nodes while this one was offline.
        search.IsConclusive |= file.KnowsAllCursors && !search.Name.IsGroup;
        return true;
    }

    /// <summary>Keeps a cursor of this node. Returns null, or the existing copy if that one stays (see <see cref="Keep"/>).</summary>
    public Cursor? KeepOwn(Cursor cursor)
    {
        file?.Save(FileKeyOf(cursor.Name), cursor.ToByteArray());
        return KeepInMemory(cursor, context.Self.Id);
    }

    /// <summary>
    /// Stores another node's cursor. If the existing copy is newer or has another lineage (see <see cref="CursorSearch"/>), keeps and
    /// returns that copy instead. Only the subscription can merge two lineages, so a keeper retains the first lineage until it receives a
    /// merged cursor.
    /// </summary>
    public Cursor? Keep(Cursor cursor, PeerId from)
    {
        // Loads the file's copy into memory, so that the new cursor is compared with it.
        TryFind(cursor.Name, out _);
        var other = KeepInMemory(cursor, from);
        if (other is null && cursor.Name.IsGroup)
            file?.Save(FileKeyOf(cursor.Name), cursor.ToByteArray());
        else if (other is null)
            file?.Save(MemberKeyOf(cursor.Name), cursor.ToByteArray());

        return other;
    }

    /// <summary>
    /// Returns a cursor's key in the file. It omits the node's name, so that the cursor stays valid if that name changes. A line break
    /// before a group's name keeps it apart from a subscription of the same name.
    /// </summary>
    private static SubscriptionKey FileKeyOf(CursorName name) => new(name.Topic, name.IsGroup ? $"\n{name.Name}" : name.Name);

    private static MemberCursorKey MemberKeyOf(CursorName name) => new(name.Node, name.Topic, name.Name);

    /// <summary>Returns null if there are no bytes, or if they are damaged.</summary>
    private static Cursor? Parse(byte[]? bytes) =>
        bytes is not null && ProtobufReader.TryParse(Cursor.Parser, bytes) is { } cursor && LogFrame.IsValid(cursor) ? cursor : null;

    /// <summary>
    /// A cursor of another lineage (<c>Created</c>) wins only if it has absorbed the kept one, or has a higher generation. Within a
    /// lineage, or for a stored cursor without <c>HasStarts</c>, the version decides.
    /// </summary>
    private static bool Replaces(Cursor cursor, Cursor kept) =>
        cursor.HasStarts && cursor.Created != kept.Created
            ? cursor.Absorbed.Contains(kept.Created) || cursor.Generation > kept.Generation
            : cursor.Version >= kept.Version;

    /// <summary>A cursor of this node is stored twice if another member has sent it back.</summary>
    private CursorCopy[]? ReadStored() => file?.ReadAllCursors()?.Select(CopyOf).OfType<CursorCopy>()
        .OrderByDescending(copy => copy.Cursor.Version).DistinctBy(copy => copy.Cursor.Name).ToArray();

    private CursorCopy? CopyOf((MemberCursorKey Key, byte[] Bytes) stored)
    {
        if (Parse(stored.Bytes) is not { } cursor)
            return null;

        cursor.Name.Node = stored.Key.Node.Length > 0 || cursor.Name.IsGroup ? stored.Key.Node : context.Settings.NodeName;
        return new CursorCopy(cursor, stored.Bytes.Length, From: null, context.StartedAt);
    }

    private bool TryLoad(CursorName name)
    {
        byte[]? bytes = null;
        if (file is not null
            && !(name.IsGroup ? file.TryReadCursor(FileKeyOf(name), out bytes) : file.TryReadCursor(MemberKeyOf(name), out bytes)))
            return false;
        if (Parse(bytes) is { } cursor)
            KeepStored(new Cursor(cursor) { Name = name });
        return true;
    }

    private void KeepStored(Cursor cursor)
    {
        // The subscription may have advanced while this node was offline, so the stored delivery limits prove nothing.
        // A stored cursor without HasStarts says whether its subscription was running only if that is a group.
        if (cursor.IsRunning || !(cursor.HasStarts || cursor.Name.IsGroup))
            cursor.MarkUntil = long.MaxValue;
        KeepInMemory(cursor, from: null);
    }

    private Cursor? KeepInMemory(Cursor cursor, PeerId? from)
    {
        if (_copies.TryGetValue(cursor.Name, out var old) && !Replaces(cursor, old.Cursor))
            return old.Cursor;
        if (old?.Cursor.Version == cursor.Version)
            return null;

        var copy = _copies[cursor.Name] = new CursorCopy(cursor, cursor.CalculateSize(), from, context.Now);
        _bytes += copy.Bytes - (old?.Bytes ?? 0);
        Version++;
        while (_copies.Count > MaxCursors || _bytes > context.PeerSettings.MemoryShare.Scale(MaxBytes))
            EvictOldest();

        return null;
    }

    /// <summary>Of a durable topic's subscription the name stays, with no positions, so that the topic releases nothing.</summary>
    private void EvictOldest()
    {
        var (name, oldest) = _copies.MinBy(each => (each.Value.Cursor.Version == 0, each.Value.At));
        _copies.Remove(name);
        _bytes -= oldest.Bytes;
        _hasDropped = true;
        context.Counters.Dropped++;
        context.Warn(nameof(MaxCursors), $"This node keeps too many cursors, and drops the cursor of {name.Describe()}.");
        if (oldest.Cursor is not { Version: > 0, IsDeleted: false }
            || !catalog.DurableTopics.Any(each => each.Declaration.IsReadBy(name.Topic)))
            return;

        var stub = new Cursor(oldest.Cursor) { Version = 0, MarkUntil = long.MaxValue };
        stub.Streams.Clear();
        _bytes += (_copies[name] = oldest with { Cursor = stub, Bytes = stub.CalculateSize() }).Bytes;
    }
}

/// <summary>A cursor in memory.</summary>
/// <param name="Cursor">The cursor.</param>
/// <param name="Bytes">Its size.</param>
/// <param name="From">The peer that has sent it, or null if it comes from the file.</param>
/// <param name="At">The time of its arrival.</param>
internal sealed record CursorCopy(Cursor Cursor, int Bytes, PeerId? From, Instant At)
{
    public HashSet<LogPeer> HandedTo { get; } = [];
}

internal static class CursorNames
{
    public static SubscriptionKey ToKey(this CursorName name) => new(name.Topic, name.Name) { IsGroup = name.IsGroup };

    /// <summary>Whether the cursor's node has no stable name, so that its next process may not come back for the cursor.</summary>
    public static bool IsNamedByAddress(this CursorName name) => name.Node.Contains("://", StringComparison.Ordinal);

    /// <summary>Whether a cursor is named by an address that has left the cluster. No process may ever have that address again.</summary>
    public static bool IsOfDepartedNode(this CursorName name, string ownAddress, IEnumerable<string> otherMembers) =>
        name.IsNamedByAddress() && name.Node != ownAddress && !otherMembers.Contains(name.Node);

    public static string Describe(this CursorName name) =>
        name.IsGroup ? $"{name.ToKey()}" : $"subscription {name.ToKey()}{(name.Node.Length == 0 ? "" : $" on {name.Node}")}";
}
