using Google.Protobuf;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>
/// Copies the removed users and the <see cref="RoomEnds"/> from another relay, and exchanges all rooms with a legacy relay, when one of the
/// two is new or may have missed something. It asks one relay at a time, for one page at a time, and only for states that differ.
/// </summary>
internal sealed class RoomSync(
    RelaySettings settings,
    RoomList rooms,
    RoomSnapshots snapshots,
    RoomArchive archive,
    RemovedUsers removedUsers,
    SyncQueue queue,
    RelayStartup start,
    LetterSender letters,
    RelayCounters counters)
{
    private const int MaxPageBytes = 256 << 10;

    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Replicas of busy rooms always differ a little, so without a pause relays would synchronize continuously.</summary>
    private static readonly TimeSpan SyncInterval = TimeSpan.FromMilliseconds(100);

    private ulong _syncNumber;
    private bool _hasCompletedSync;
    private Instant _nextAt;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline =>
        queue.Inbox.Count > 0 ? Instant.Zero : queue.IsIdle || !start.MayFetchSnapshots ? Instant.Never : _nextAt;

    private int PageBytes => Math.Min(MaxPageBytes, settings.MaxPayloadBytes / 2);

    private IEnumerable<(string Code, ulong Fingerprint)> States => rooms.All.Where(room => !room.State.IsEmpty)
        .Select(room => (room.Code, room.Fingerprint)).Concat(archive.Stored.Select(each => (each.Key, each.Value.Fingerprint)));

    /// <summary>Handles the messages of other relays, and starts the next synchronization if it is due.</summary>
    public void Advance(RelayTurn turn)
    {
        while (queue.Inbox.TryDequeue(out var letter))
            OnMessage(letter.From, letter.Message, turn);

        if (turn.Now < _nextAt || !start.MayFetchSnapshots)
            return;

        // If a source is still set, its response has timed out. Retry it later.
        if (queue.Source is { } silent)
            queue.Schedule(silent);

        queue.Source = null;
        if (queue.TakeNext() is not var (relay, offers))
            return;

        // Base the number on the clock, so that a restarted relay does not reuse numbers.
        queue.Source = relay;
        _syncNumber = Math.Max(_syncNumber + 1, (ulong)turn.Now.Micros);
        var known = States.Select(state => state.Fingerprint).Take(relay.PlacesRooms == true ? 0 : PageBytes / sizeof(ulong));
        var request = new SyncStart { Known = { known }, WantsHistory = start.IsSynchronizing && !_hasCompletedSync, Offers = offers };
        request.RoomEnds = rooms.Ends.Hash;
        SendRequest(new SyncMessage { Start = request }, turn);
    }

    private void SendRequest(SyncMessage message, RelayTurn turn)
    {
        message.Number = _syncNumber;
        _nextAt = turn.Now + ResponseTimeout;
        Send(queue.Source!, message, turn);
    }

    private void Send(RemoteRelay to, SyncMessage message, RelayTurn turn) =>
        letters.Send(to.Id.Prefix, new Letter { IsSync = true, Message = message.ToByteString() }, turn);

    private void OnMessage(RemoteRelay from, ByteString bytes, RelayTurn turn)
    {
        SyncMessage message;
        try
        {
            message = SyncMessage.Parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            counters.Refused++;
            return;
        }

        if (message.Start is { } request)
            BeginServing(from, message.Number, request, turn.Now);

        if (message.Page is { } page && from == queue.Source && message.Number == _syncNumber)
            Apply(page, turn);
        else if (message.Page is null && from.OutgoingSync is var (number, pages) && number == message.Number)
            SendNext(from, number, pages, turn);
    }

    private void BeginServing(RemoteRelay requester, ulong number, SyncStart request, Instant now)
    {
        var removals = Pagination.Split(removedUsers.Snapshot(now), PageBytes).Select(page => new SyncPage { Removals = { page } });
        var ends = request.HasRoomEnds && request.RoomEnds != rooms.Ends.Hash ? rooms.Ends.Pages(PageBytes) : [];
        var pages = removals.Concat(
            requester.PlacesRooms == true ? ends.Select(page => new SyncPage { RoomEnds = page }) : RoomsFor(requester, request, now));
        requester.OfferedRemovals = removedUsers.Hash;
        requester.OutgoingSync = (number, pages.GetEnumerator());
        requester.HasSynchronized = true;
    }

    private IEnumerable<SyncPage> RoomsFor(RemoteRelay requester, SyncStart request, Instant now)
    {
        var own = States.ToArray();
        var known = request.Known.ToHashSet();

        // If the requester offers states that this relay lacks, fetch them in return. Offer nothing back, so that the exchange ends.
        if (request.Offers && !known.IsSubsetOf(own.Select(state => state.Fingerprint)))
            queue.Schedule(requester, offers: false);

        // A legacy relay asks only one relay for the history, because it expects each to have all.
        Room[] wanted = request.WantsHistory || !requester.HasSynchronized ? [.. rooms.All] : [];
        return snapshots.PagesOf(
            wanted.SelectMany(room => room.Members.All.Select(each => each.ToSnapshot(room, now)).ToArray()),
            own.Where(state => !known.Contains(state.Fingerprint)).SelectMany(state => archive.Read(state.Code, PageBytes, now)),
            wanted.SelectMany(room => room.History.Posts.Select(post => post.ToSnapshot(room.Code)).ToArray()),
            PageBytes);
    }

    private void SendNext(RemoteRelay requester, ulong number, IEnumerator<SyncPage> pages, RelayTurn turn)
    {
        var page = pages.MoveNext() ? pages.Current : new SyncPage { IsLast = true };
        if (page.IsLast)
        {
            requester.OutgoingSync = null;
            requester.FetchedRemovals = requester.OfferedRemovals;
        }

        Send(requester, new SyncMessage { Number = number, Page = page }, turn);
    }

    private void Apply(SyncPage page, RelayTurn turn)
    {
        foreach (var removal in page.Removals)
            removedUsers.Merge(removal, turn.Now);
        if (page.RoomEnds is { } ends)
            rooms.Ends.Merge(ends, isFresh: false, turn.Now);

        snapshots.Merge(page, turn.Now);
        _hasCompletedSync |= page.IsLast && queue.Source!.PlacesRooms == false;
        if (page.IsLast)
        {
            queue.Source = null;
            _nextAt = start.IsSynchronizing ? turn.Now : turn.Now + SyncInterval;
        }
        else
            SendRequest(new SyncMessage { WantsMore = true }, turn);
    }
}
