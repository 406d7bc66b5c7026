using Google.Protobuf;
using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>
/// Copies the state of rooms from other relays, when this one is new or may have missed writes. It asks one relay at a time, for one page
/// of the snapshot at a time, and only for states that differ. A relay that has just started also copies the members and the recent
/// broadcasts.
/// </summary>
internal sealed class RoomSync(
    RelaySettings settings,
    RoomList rooms,
    RoomSnapshots snapshots,
    RemovedUsers removedUsers,
    SyncQueue queue,
    RelayStartup start,
    LetterSender letters,
    RelayCounters counters)
{
    private const int MaxPageBytes = 256 << 10;

    /// <summary>The overhead of sending a snapshot page to another relay.</summary>
    private const int EnvelopeBytes = 200;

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
        (queue.Source, _syncNumber) = (relay, Math.Max(_syncNumber + 1, (ulong)turn.Now.Micros));
        var known = rooms.All.Where(room => !room.State.IsEmpty).Select(room => room.Fingerprint).Take(PageBytes / sizeof(ulong));
        var request = new SyncStart { Known = { known }, WantsHistory = start.IsSynchronizing && !_hasCompletedSync, Offers = offers };
        SendRequest(new SyncMessage { Start = request }, turn);
    }

    private void SendRequest(SyncMessage message, RelayTurn turn)
    {
        (message.Number, _nextAt) = (_syncNumber, turn.Now + ResponseTimeout);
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
        var all = rooms.All.ToArray();
        var known = request.Known.ToHashSet();

        // If the requester offers states that this relay lacks, fetch them in return. Offer nothing back, so that the exchange ends.
        if (request.Offers && !known.IsSubsetOf(all.Select(room => room.Fingerprint)))
            queue.Schedule(requester, offers: false);

        var states = all.Where(room => !known.Contains(room.Fingerprint)).SelectMany(room => RoomSnapshots.Of(room, PageBytes, now));
        var wanted = request.WantsHistory ? all : [];
        var posts = wanted.SelectMany(room => room.History.Posts.Select(post => StripIfTooLong(post.ToSnapshot(room.Code))).ToArray());
        var members = wanted.SelectMany(room => room.Members.All.Select(each => each.ToSnapshot(room)).ToArray());
        var pages = Pagination.Split(members.Where(CheckSizeAndCountTooLong), PageBytes).Select(page => new SyncPage { Members = { page } })
            .Concat(Pagination.Split(removedUsers.Snapshot(now), PageBytes).Select(page => new SyncPage { Removals = { page } }))
            .Concat(Pagination.Split(states.Where(CheckSizeAndCountTooLong), PageBytes).Select(page => new SyncPage { States = { page } }))
            .Concat(Pagination.Split(posts, PageBytes).Select(page => new SyncPage { Posts = { page } }));
        requester.OutgoingSync = (number, pages.GetEnumerator());
    }

    private bool CheckSizeAndCountTooLong(IMessage part)
    {
        var fits = part.CalculateSize() <= settings.MaxPayloadBytes - EnvelopeBytes;
        counters.TooLong += fits ? 0 : 1;
        return fits;
    }

    private RoomBroadcast StripIfTooLong(RoomBroadcast post) =>
        CheckSizeAndCountTooLong(post) ? post : new RoomBroadcast(post) { Message = ByteString.Empty };

    private void SendNext(RemoteRelay requester, ulong number, IEnumerator<SyncPage> pages, RelayTurn turn)
    {
        var page = pages.MoveNext() ? pages.Current : new SyncPage { IsLast = true };
        requester.OutgoingSync = page.IsLast ? null : requester.OutgoingSync;
        Send(requester, new SyncMessage { Number = number, Page = page }, turn);
    }

    private void Apply(SyncPage page, RelayTurn turn)
    {
        foreach (var client in page.Members.Where(ValidateAndCountRefused))
            snapshots.AddReconnectingMember(client, turn.Now);
        foreach (var removal in page.Removals)
            removedUsers.Merge(removal, turn.Now);
        foreach (var state in page.States)
            snapshots.Merge(state, turn.Now);
        foreach (var post in page.Posts)
            Apply(post, turn.Now);

        if (page.IsLast)
            (queue.Source, _hasCompletedSync, _nextAt) = (null, true, start.IsSynchronizing ? turn.Now : turn.Now + SyncInterval);
        else
            SendRequest(new SyncMessage { WantsMore = true }, turn);
    }

    private bool ValidateAndCountRefused(ClientState client)
    {
        var isValid = client.Member is { } member && RoomMember.IsValid(member) && ClientId.TryReadHome(client.Id, out _)
            && EnvelopeFields.NormalizeRoomCode(client.Room) == client.Room;
        counters.Refused += isValid ? 0 : 1;
        return isValid;
    }

    private void Apply(RoomBroadcast post, Instant now)
    {
        if (rooms.Find(post.Room) is not { } room)
            return;

        // An evicted post has no message. TryRead returns an error, or null on success.
        ClientMessage? message = null;
        if (post is { Place: not null, Post: not null, Author.Length: > 0 }
            && (post.Message.IsEmpty || ClientMessage.TryRead(post.Message.Memory, out message) is null))
        {
            var address = room.Members.Find(post.Author)?.Address ?? post.Author;
            room.History.Add(RoomPost.Of(post, message?.From(address), direct: null), mayWait: false, now);
            rooms.AdvanceRoom(room, now);
        }
        else
        {
            counters.Refused++;
        }
    }
}
