using Google.Protobuf;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Log;

/// <summary>Saves and finds this node's cursors, in its file and with other members of its cluster, and keeps theirs in return.</summary>
/// <remarks>Any node may run a group next, so a group's cursor goes to all partners. They include the directory and the files, which every log asks.</remarks>
internal sealed class CursorKeepers(LogContext context, LogFile? file, LogPartners partners, LogRequests requests)
{
    private const int Copies = 3;
    private const int MaxCursors = 10_000;
    private const long MaxBytes = 16 << 20;

    /// <summary>The most cursors to hand over in one round. More could overflow a link.</summary>
    private const int MaxHandOvers = 8;

    /// <summary>An own cursor that was not saved for this long may belong to a subscription that has ended.</summary>
    private static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(5);

    private readonly Dictionary<CursorName, Kept> _kept = [];
    private long _bytes;

    public bool KeepsAny => _kept.Count > 0;

    private IEnumerable<LogPeer> Members => partners.All.Where(peer => peer is { Node: not null, IsLinked: true });

    /// <summary>Returns the peers that get the next save of a cursor.</summary>
    public IEnumerable<LogPeer> CurrentOf(CursorName name) => KeepersOf(name).Where(peer => !peer.IsSilent).Take(name.IsGroup ? int.MaxValue : Copies);

    /// <summary>Goes on with the search for a cursor. Returns true when it has ended, with or without one.</summary>
    public bool Search(CursorSearch search)
    {
        foreach (var peer in KeepersOf(search.Name).Where(search.Asked.Add))
        {
            requests.Ask(peer, new LogMessage { FindCursor = search.Name }, answer =>
            {
                search.Offer(answer?.Kept?.Cursor);
                _ = answer is null ? search.Asked.Remove(peer) : search.Answered.Add(peer);
            });
        }

        if (!partners.IsSurveyed || !TryOfferLocal(search))
            return false;

        // A new cursor would skip what the old one had not reached, so it takes more patience to conclude that there is none.
        search.Since = Instant.Min(search.Since, context.Now);
        return (!partners.LacksMembers && KeepersOf(search.Name).All(search.Answered.Contains))
            || (search.Best is not null && context.Now - search.Since >= LogRequests.Timeout)
            || (search.Answered.Count > 0 && context.Now - search.Since >= context.Settings.GapTimeout);
    }

    /// <summary>Saves a cursor, and reports whether a restart would find no older one instead.</summary>
    public void Save(Cursor cursor, Action<bool> report)
    {
        Keep(cursor, context.Self.Id);
        var keepers = CurrentOf(cursor.Name).ToArray();
        var (open, isSaved) = (keepers.Length + 1, false);
        foreach (var keeper in keepers)
            requests.Ask(keeper, new LogMessage { KeepCursor = cursor }, answer => Count(answer?.Kept is not null));

        if (file is null)
        {
            Count(!partners.LacksMembers && !KeepersOf(cursor.Name).Any());
            return;
        }

        file.Save(FileKeyOf(cursor.Name), cursor.ToByteArray());
        file.AfterCommit(failure => Count(failure is null));

        void Count(bool hasIt)
        {
            isSaved |= hasIt;
            if (--open == 0)
                report(isSaved);
        }
    }

    /// <summary>Answers a member that saves or seeks a cursor.</summary>
    public void OnRequest(LogPeer from, LogMessage request)
    {
        var name = request.KeepCursor?.Name ?? request.FindCursor;
        if (from.Node is null && !(name.IsGroup && context.IsPrivate))
        {
            context.Counters.Refused++;
            return;
        }

        if (request.KeepCursor is not { } cursor)
        {
            var search = new CursorSearch(name);
            search.Offer(_kept.GetValueOrDefault(name)?.Cursor);
            if (!name.IsGroup || TryOfferLocal(search))
                Answer(search.Best);
        }
        else if (Keep(cursor, from.Contact.Id) && name.IsGroup && file is not null)
        {
            file.Save(FileKeyOf(name), cursor.ToByteArray());
            file.AfterCommit(_ => Answer(found: null));
        }
        else
        {
            Answer(found: null);
        }

        void Answer(Cursor? found) => requests.Answer(from, request, new LogMessage { Kept = new KeptCursor { Cursor = found } });
    }

    /// <summary>
    /// Passes on the cursors that nobody saves any more, so that they outlast the restarts of their keepers. They go to the directory,
    /// because their owners ask that however large the cluster is.
    /// </summary>
    public void HandOver()
    {
        var orphans = _kept.Values.Where(IsOrphan).ToArray();
        if (orphans.Length == 0)
            return;

        foreach (var peer in Members.Where(each => !each.IsSilent).OrderBy(each => LogPartners.DirectoryRankOf(each.Node!)).Take(Copies))
        {
            foreach (var kept in orphans.Where(each => each.HandedTo.Add(peer)).Take(MaxHandOvers))
                requests.Ask(peer, new LogMessage { KeepCursor = kept.Cursor }, answer => kept.HandedTo.RemoveWhere(each => !each.IsLinked || (answer is null && each == peer)));
        }
    }

    private static SubscriptionKey KeyOf(CursorName name) => new(name.Topic, name.Name) { IsGroup = name.IsGroup };

    /// <summary>
    /// A file belongs to one node, so its cursors hold even if the node's name has changed. A line break before a group's name keeps
    /// it apart from a subscription of the same name.
    /// </summary>
    private static SubscriptionKey FileKeyOf(CursorName name) => new(name.Topic, name.IsGroup ? $"\n{name.Name}" : name.Name);

    private IEnumerable<LogPeer> KeepersOf(CursorName name) => name.IsGroup ? partners.All.Where(peer => peer.IsLinked) : Members;

    private bool IsOrphan(Kept kept) =>
        kept.From == context.Self.Id ? context.Now - kept.At > IdleAfter : partners.Find(kept.From) is not { IsSilent: false };

    private bool TryOfferLocal(CursorSearch search)
    {
        search.Offer(_kept.GetValueOrDefault(search.Name)?.Cursor);
        if (file is null || search.Since != Instant.Never)
            return true;
        if (!file.TryReadCursor(FileKeyOf(search.Name), out var bytes))
            return false;

        try
        {
            var cursor = bytes is null ? null : Cursor.Parser.ParseFrom(bytes);
            search.IsDamaged = cursor is not null && !LogFrame.IsValid(cursor);
            search.Offer(search.IsDamaged ? null : cursor);
        }
        catch (InvalidProtocolBufferException)
        {
            search.IsDamaged = true;
        }

        return true;
    }

    /// <summary>Returns false if a newer one is here.</summary>
    private bool Keep(Cursor cursor, PeerId from)
    {
        var key = cursor.Name;
        if (_kept.TryGetValue(key, out var old) && old.Cursor.Version >= cursor.Version)
            return false;

        _kept[key] = new Kept(cursor, cursor.CalculateSize(), from, context.Now);
        _bytes += _kept[key].Bytes - (old?.Bytes ?? 0);
        while (_kept.Count > MaxCursors || _bytes > MaxBytes)
        {
            var (oldest, dropped) = _kept.MinBy(each => each.Value.At);
            _kept.Remove(oldest);
            _bytes -= dropped.Bytes;
            context.Counters.Dropped++;
            context.Warn(nameof(MaxCursors), $"This node keeps too many cursors, and drops that of subscription {KeyOf(oldest)} on {oldest.Node}.");
        }

        return true;
    }

    private sealed record Kept(Cursor Cursor, int Bytes, PeerId From, Instant At)
    {
        public HashSet<LogPeer> HandedTo { get; } = [];
    }
}

/// <summary>The search for the newest copy of a cursor.</summary>
internal sealed class CursorSearch(CursorName name)
{
    public CursorName Name => name;

    public Cursor? Best { get; private set; }

    /// <summary>Whether the file has a copy that cannot be read.</summary>
    public bool IsDamaged { get; set; }

    public HashSet<LogPeer> Asked { get; } = [];

    public HashSet<LogPeer> Answered { get; } = [];

    /// <summary>The time since which the members to ask are known.</summary>
    public Instant Since { get; set; } = Instant.Never;

    public void Offer(Cursor? cursor)
    {
        if (cursor is not null && !(Best?.Version >= cursor.Version))
            Best = cursor;
    }
}
