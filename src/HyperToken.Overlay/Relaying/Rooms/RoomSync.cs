using Google.Protobuf;
using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>
/// Copies the state of rooms from other relays, when this one is new or may have missed writes. It asks one relay at a time, for one
/// page at a time, and only for states that differ. A relay that has just started also copies the members and the last posts.
/// </summary>
internal sealed class RoomSync(
    RelaySettings settings,
    RoomList rooms,
    RoomCopies copies,
    SyncQueue queue,
    RelayStart start,
    LetterSender letters,
    RelayCounters counters)
{
    private const int MaxPageBytes = 256 << 10;

    /// <summary>The overhead of sending a page to another relay.</summary>
    private const int Wrapping = 200;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>Replicas of busy rooms always differ a little, so without a pause relays would synchronize continuously.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private ulong _number;
    private bool _hasHistory;
    private Instant _nextAt;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => queue.Inbox.Count > 0 ? Instant.Zero : queue.IsIdle || !start.MayCopy ? Instant.Never : _nextAt;

    private int PageBytes => Math.Min(MaxPageBytes, settings.MaxPayloadBytes / 2);

    /// <summary>Handles the messages of other relays, and starts the next synchronization if it is due.</summary>
    public void Advance(RelayTurn turn)
    {
        while (queue.Inbox.TryDequeue(out var letter))
            Open(letter.From, letter.Message, turn);

        if (turn.Now < _nextAt || !start.MayCopy)
            return;
        if (queue.Source is { } silent)
            queue.Want(silent);

        queue.Source = null;
        if (queue.Next() is not var (relay, offers))
            return;

        // Base the number on the clock, so that a restarted relay does not reuse numbers.
        (queue.Source, _number) = (relay, Math.Max(_number + 1, (ulong)turn.Now.Micros));
        var known = rooms.All.Where(room => !room.State.IsEmpty).Select(room => room.Fingerprint).Take(PageBytes / sizeof(ulong));
        var wish = new SyncStart { Known = { known }, WantsHistory = start.IsLearning && !_hasHistory, Offers = offers };
        Ask(new SyncMessage { Start = wish }, turn);
    }

    private void Ask(SyncMessage message, RelayTurn turn)
    {
        (message.Number, _nextAt) = (_number, turn.Now + Patience);
        Send(queue.Source!, message, turn);
    }

    private void Send(RemoteRelay to, SyncMessage message, RelayTurn turn) =>
        letters.Send(to.Id.Prefix, new Letter { IsSync = true, Message = message.ToByteString() }, turn);

    private void Open(RemoteRelay from, ByteString bytes, RelayTurn turn)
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

        if (message.Start is { } wish)
            Begin(from, message.Number, wish, turn.Now);

        if (message.Page is { } page && from == queue.Source && message.Number == _number)
            Take(page, turn);
        else if (message.Page is null && from.Copy is var (number, pages) && number == message.Number)
            SendNext(from, number, pages, turn);
    }

    private void Begin(RemoteRelay asker, ulong number, SyncStart wish, Instant now)
    {
        var all = rooms.All.ToArray();
        var known = wish.Known.ToHashSet();
        if (wish.Offers && !known.IsSubsetOf(all.Select(room => room.Fingerprint)))
            queue.Want(asker, offers: false);

        var states = all.Where(room => !known.Contains(room.Fingerprint)).SelectMany(room => RoomCopies.Of(room, PageBytes, now));
        var wanted = wish.WantsHistory ? all : [];
        var posts = wanted.SelectMany(room => room.History.Posts.Select(post => Fit(post.ToCopy(room.Code))).ToArray());
        var members = wanted.SelectMany(room => room.Members.All.Select(each => each.ToCopy(room.Code)).ToArray());
        var pages = Pages.Of(members.Where(Fits), PageBytes).Select(page => new SyncPage { Members = { page } })
            .Concat(Pages.Of(states.Where(Fits), PageBytes).Select(page => new SyncPage { States = { page } }))
            .Concat(Pages.Of(posts, PageBytes).Select(page => new SyncPage { Posts = { page } }));
        asker.Copy = (number, pages.GetEnumerator());
    }

    private bool Fits(IMessage part)
    {
        var fits = part.CalculateSize() <= settings.MaxPayloadBytes - Wrapping;
        counters.TooLong += fits ? 0 : 1;
        return fits;
    }

    private RoomBroadcast Fit(RoomBroadcast post) => Fits(post) ? post : new RoomBroadcast(post) { Message = ByteString.Empty };

    private void SendNext(RemoteRelay asker, ulong number, IEnumerator<SyncPage> pages, RelayTurn turn)
    {
        var page = pages.MoveNext() ? pages.Current : new SyncPage { IsLast = true };
        asker.Copy = page.IsLast ? null : asker.Copy;
        Send(asker, new SyncMessage { Number = number, Page = page }, turn);
    }

    private void Take(SyncPage page, RelayTurn turn)
    {
        foreach (var client in page.Members.Where(IsValid))
            copies.Expect(client, turn.Now);
        foreach (var state in page.States)
            copies.Merge(state, turn.Now);
        foreach (var post in page.Posts)
            Take(post, turn.Now);

        if (page.IsLast)
            (queue.Source, _hasHistory, _nextAt) = (null, true, start.IsLearning ? turn.Now : turn.Now + Pause);
        else
            Ask(new SyncMessage { WantsMore = true }, turn);
    }

    private bool IsValid(ClientState client)
    {
        var isValid = client.Member is { } member && RoomMember.IsValid(member) && ClientId.TryReadHome(client.Id, out _)
            && EnvelopeFields.NormalRoomCode(client.Room) == client.Room;
        counters.Refused += isValid ? 0 : 1;
        return isValid;
    }

    private void Take(RoomBroadcast post, Instant now)
    {
        if (rooms.Find(post.Room) is not { } room)
            return;

        ClientMessage? message = null;
        if (post is { Place: not null, Post: not null, Author.Length: > 0 }
            && (post.Message.IsEmpty || ClientMessage.TryRead(post.Message.Memory, out message) is null))
        {
            var address = room.Members.Find(post.Author)?.Address ?? post.Author;
            room.History.Add(RoomPost.Of(post, message?.From(address), direct: null), mayWait: false, now);
            rooms.Settle(room, now);
        }
        else
        {
            counters.Refused++;
        }
    }
}
