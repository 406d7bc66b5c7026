using Google.Protobuf;
using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Copies the removed users and the <see cref="RoomEnds"/> from another relay, when its heartbeat shows that they differ. It asks one relay
/// at a time, for one page at a time.
/// </summary>
internal sealed class RoomSync(
    RelaySettings settings,
    RoomEnds ends,
    RemovedUsers removedUsers,
    SyncQueue queue,
    RelayStartup start,
    LetterSender letters,
    RelayCounters counters)
{
    private const int MaxPageBytes = 256 << 10;

    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Lists that change often always differ a little, so without a pause relays would copy them continuously.</summary>
    private static readonly TimeSpan SyncInterval = TimeSpan.FromMilliseconds(100);

    private ulong _syncNumber;
    private Instant _nextAt;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline =>
        queue.Inbox.Count > 0 ? Instant.Zero : queue.IsIdle || !start.MayFetchSnapshots ? Instant.Never : _nextAt;

    private int PageBytes => Math.Min(MaxPageBytes, settings.MaxPayloadBytes / 2);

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

        queue.Source = queue.TakeNext();
        if (queue.Source is null)
            return;

        // Base the number on the clock, so that a restarted relay does not reuse numbers.
        _syncNumber = Math.Max(_syncNumber + 1, (ulong)turn.Now.Micros);
        SendRequest(new SyncMessage { Start = new SyncStart { RoomEnds = ends.Hash } }, turn);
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
        var differingEnds = request.RoomEnds == ends.Hash ? [] : ends.Pages(PageBytes);
        var pages = removals.Concat(differingEnds.Select(page => new SyncPage { RoomEnds = page }));
        requester.OfferedRemovals = removedUsers.Hash;
        requester.OutgoingSync = (number, pages.GetEnumerator());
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
        if (page.RoomEnds is { } list)
            ends.Merge(list, isFresh: false, turn.Now);

        if (page.IsLast)
        {
            queue.Source = null;
            _nextAt = start.IsSynchronizing ? turn.Now : turn.Now + SyncInterval;
        }
        else
            SendRequest(new SyncMessage { WantsMore = true }, turn);
    }
}
