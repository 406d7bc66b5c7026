using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Replicates this node's cursors to other cluster members and looks them up there. In return it keeps the cursors of those members.
/// </summary>
/// <remarks>
/// A cursor goes to three members and to all peers with a log file. Any node may run a group next, so a group's cursor goes to all
/// <see cref="LogPartners"/>. They include the peers that every log queries: those with a file, and a few others called the directory.
/// The replicas of a durable topic get the cursors of all its subscriptions.
/// </remarks>
internal sealed class CursorKeepers(
    LogContext context, LogFile? file, KeptCursors kept, LogPartners partners, LogRequests requests, DurableTopics durable)
{
    public const int Copies = 3;

    /// <summary>The maximum number of cursors in flight to one peer. More could overflow a link.</summary>
    private const int MaxHandOvers = 8;

    /// <summary>A cursor of this node that was not saved for this long may belong to a subscription that has ended.</summary>
    public static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(5);

    private readonly Dictionary<CursorName, CursorSearch> _searches = [];

    private IEnumerable<LogPeer> Members => partners.All.Where(peer => peer is { ClusterAddress: not null, IsLinked: true });

    /// <summary>Returns the peers that get the next save of a cursor.</summary>
    public IEnumerable<LogPeer> CurrentKeepersOf(CursorName name) =>
        KeepersOf(name).Where(peer => !peer.IsSilent).Where((peer, rank) => name.IsGroup || rank < Copies || peer.HasFile)
            .Union(durable.ReplicasFor(name));

    public CursorSearch BeginSearch(CursorName name) => _searches[name] = new CursorSearch(name);

    /// <summary>Begins a search for another node's cursor. It needs no end, because it gets only the answers to its own requests.</summary>
    public CursorSearch SearchFor(CursorName name)
    {
        // Brings the file's copy into memory, where the search finds it.
        kept.TryFind(name, out _);
        return new CursorSearch(name);
    }

    public void EndSearch(CursorSearch search) => _searches.Remove(search.Name);

    /// <summary>Asks the keepers that have not been asked yet.</summary>
    public void Ask(CursorSearch search)
    {
        foreach (var peer in KeepersOf(search.Name))
        {
            if (!search.Asked.Add(peer))
                continue;

            requests.Ask(peer, new LogMessage { FindCursor = search.Name }, answer =>
            {
                search.AddCopy(answer?.Kept?.Cursor);
                search.AddVacant(answer?.Kept?.Vacant ?? []);

                // Only a peer with a file receives every cursor. Another member may never have been a keeper of this cursor.
                search.IsConclusive |= peer.HasFile && answer?.Kept?.RemembersAll == true;
                if (answer is null)
                    search.Asked.Remove(peer);
                else
                    search.Answered.Add(peer);
            });
        }
    }

    /// <summary>
    /// Adds this node's copies to a search and starts its time-outs, once the keepers are known. Returns true if the subscription has
    /// enough responses to begin, with or without a cursor.
    /// </summary>
    public bool TrySettleSearch(CursorSearch search)
    {
        if (!partners.HaveListedStreams || !durable.IsReadyFor(search.Name)
            || (search.KeepersKnownSince == Instant.Never && !kept.TryAddCopiesTo(search)))
            return false;

        // A new cursor would skip the old cursor's backlog, so wait longer before concluding that there is no cursor.
        search.KeepersKnownSince = Instant.Min(search.KeepersKnownSince, context.Now);
        search.IsConclusive |= kept.RemembersAll && (file is not null || !search.Name.IsGroup);
        return (!partners.LacksMembers && KeepersOf(search.Name).All(search.Answered.Contains))
            || (search.HasFound && context.IsDueElseSchedule(search.KeepersKnownSince + LogRequests.Timeout))
            || (search.Answered.Count > 0 && context.IsDueElseSchedule(search.KeepersKnownSince + context.Settings.GapTimeout));
    }

    /// <summary>Saves a cursor. Reports true if a restart would find this version rather than an older one.</summary>
    public void Save(Cursor cursor, Action<bool> report)
    {
        // KeepOwn returns the copy that it keeps instead of this cursor, if any.
        OnOtherCopy(kept.KeepOwn(cursor));
        var keepers = CurrentKeepersOf(cursor.Name).ToArray();
        var open = keepers.Length + 1;
        var isSaved = false;
        foreach (var keeper in keepers)
        {
            requests.Ask(keeper, new LogMessage { KeepCursor = cursor }, answer =>
            {
                OnOtherCopy(answer?.Kept?.Cursor);

                // A keeper returns a cursor only if it keeps that one instead of this one.
                OnOutcome(answer?.Kept is { Cursor: null });
            });
        }

        // A stopping subscription cannot try again, and a silent keeper may only be slow. It may also be gone, so nobody waits for it.
        if (keepers is [] && !cursor.IsRunning)
        {
            foreach (var silent in KeepersOf(cursor.Name).Take(Copies))
                requests.Ask(silent, new LogMessage { KeepCursor = cursor }, static _ => { });
        }

        // Without a file, the copy in memory is enough only if no keeper exists: a restart then cannot find an older version.
        if (file is null)
            OnOutcome(!partners.LacksMembers && !KeepersOf(cursor.Name).Any());
        else
            file.AfterCommit(failure => OnOutcome(failure is null));

        void OnOutcome(bool isStored)
        {
            isSaved |= isStored;
            if (--open == 0)
                report(isSaved);
        }
    }

    /// <summary>
    /// Stores the cursor that results from an operator's rewind or deletion here and on other peers, and reports whether all of them
    /// accepted it.
    /// </summary>
    public void Replace(Cursor cursor, LogPeer[] peers, Action<bool> report)
    {
        OnOtherCopy(cursor);
        var isOwn = !cursor.Name.IsGroup && cursor.Name.Node == context.Settings.NodeName;
        var allAccepted = (isOwn ? kept.KeepOwn(cursor) : kept.Keep(cursor, context.Self.Id)) is null;
        var keepers = Array.FindAll(peers, peer => MayAccess(cursor.Name, peer));
        var open = keepers.Length + 1;
        foreach (var keeper in keepers)
            requests.Ask(keeper, new LogMessage { KeepCursor = cursor }, answer => OnOutcome(HasAccepted(answer?.Kept, cursor)));

        if (file is null)
            OnOutcome(isStored: true);
        else
            file.AfterCommit(failure => OnOutcome(failure is null));

        void OnOutcome(bool isStored)
        {
            allAccepted &= isStored;
            if (--open == 0)
                report(allAccepted);
        }
    }

    /// <summary>Stores the cursor of a node that has left, as a <see cref="Succession"/> has changed it.</summary>
    public void ReplaceVacant(Cursor cursor) =>
        Replace(cursor, [.. partners.KnownPeers.Where(peer => peer.IsLinked)], report: static _ => { });

    /// <summary>Lists the cursors that the subscription with a name could take over, the latest first.</summary>
    public IEnumerable<VacantCursor> VacantFor(CursorName name) => kept.Known
        .Where(copy => name.IsNamedByAddress() && copy.Cursor is { IsDeleted: false, HasSuccessor: false, Name: var other }
            && other.Name == name.Name && other.Topic == name.Topic && other.Node != name.Node && other.IsNamedByAddress()
            && (IsOrphan(copy) || other.IsOfDepartedNode(context.ClusterAddress, partners.MembersWithPeers)))
        .OrderByDescending(copy => copy.Cursor.Saved).Take(LogFrame.MaxVacantCursors)
        .Select(copy => new VacantCursor { Node = copy.Cursor.Name.Node, Saved = copy.Cursor.Saved });

    /// <summary>Responds to a member that saves or looks up a cursor.</summary>
    public void OnRequest(LogPeer from, LogMessage request)
    {
        var name = request.KeepCursor?.Name ?? request.FindCursor;
        if (!MayAccess(name, from))
        {
            context.Counters.Refused++;
        }
        else if (request.KeepCursor is { } cursor)
        {
            if (from.ClusterAddress is not null || !context.IsClusterMember)
                OnOtherCopy(cursor);

            var other = kept.Keep(cursor, from.Contact.Id);

            // The cursor of a running named subscription marks all messages as possible duplicates when it is loaded from the file. So its
            // owner need not wait for this commit.
            if (other is null && file is not null && (name.IsGroup || !cursor.IsRunning))
                file.AfterCommit(_ => Answer(found: null));
            else
                Answer(other);
        }
        else if (kept.TryFind(name, out var found))
        {
            Answer(found);
        }

        void Answer(Cursor? found)
        {
            var vacant = found is null && request.FindCursor is not null ? VacantFor(name) : [];
            var answer = new KeptCursor { Cursor = found, RemembersAll = kept.RemembersAll, Vacant = { vacant } };
            requests.Answer(from, request, new LogMessage { Kept = answer });
        }
    }

    /// <summary>
    /// Replicates orphaned cursors, which no subscription saves any more, so that they survive crashes of their keepers. They go to the
    /// directory, which their owners query however large the cluster is, and to members with a file. Searches also forget their unlinked
    /// peers here, so that they ask them again after a reconnect.
    /// </summary>
    public void HandOverOrphans()
    {
        foreach (var search in _searches.Values)
        {
            search.Asked.RemoveWhere(static peer => !peer.IsLinked);
            search.Answered.RemoveWhere(static peer => !peer.IsLinked);
        }

        if (kept.InMemory.Where(IsOrphan).ToArray() is not [_, ..] orphans)
            return;

        var directory = Members.Where(each => !each.IsSilent).OrderBy(each => LogPartners.DirectoryRankOf(each.ClusterAddress!));
        foreach (var peer in directory.Where((each, rank) => rank < Copies || each.HasFile))
            HandOver(orphans, peer);
    }

    /// <summary>
    /// Sends the next cursors to a peer. Returns true when the peer has all that it may access and that fit into a frame.
    /// </summary>
    public bool HandOver(IEnumerable<CursorCopy> copies, LogPeer to)
    {
        // The query is lazy, so HandedTo records the peer only for the copies that the loop takes and sends.
        var due = copies.Where(each =>
            MayAccess(each.Cursor.Name, to) && each.Bytes <= context.PeerSettings.Broadcast.MaxFramePayloadBytes && each.HandedTo.Add(to));
        foreach (var copy in due.Take(MaxHandOvers - to.CursorsInFlight))
        {
            to.CursorsInFlight++;
            requests.Ask(to, new LogMessage { KeepCursor = copy.Cursor }, answer =>
            {
                to.CursorsInFlight--;
                copy.HandedTo.RemoveWhere(each => !each.IsLinked || (answer is null && each == to));
            });
        }

        return to.CursorsInFlight == 0;
    }

    /// <summary>Whether a peer may read and move a cursor.</summary>
    public bool MayAccess(CursorName name, LogPeer peer) => peer.ClusterAddress is not null || (name.IsGroup && context.IsPrivateNetwork);

    /// <summary>A running subscription goes on from an operator's cursor at once, and its next save may reach a keeper first.</summary>
    private static bool HasAccepted(KeptCursor? answer, Cursor sent) => answer is not null
        && (answer.Cursor is not { } kept
            || (kept.Created, kept.Generation, kept.Since, kept.IsDeleted) == (sent.Created, sent.Generation, sent.Since, sent.IsDeleted));

    private IEnumerable<LogPeer> KeepersOf(CursorName name) =>
        (name.IsGroup ? partners.All.Where(peer => peer.IsLinked) : Members).Union(durable.ReplicasFor(name));

    private void OnOtherCopy(Cursor? cursor)
    {
        if (cursor is not null)
            _searches.GetValueOrDefault(cursor.Name)?.AddCopy(cursor);
    }

    private bool IsOrphan(CursorCopy copy) => copy.From is not { } from
        || (from == context.Self.Id ? context.Now - copy.At > IdleAfter : partners.Find(from) is not { IsSilent: false });
}
