using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Introduces the holders of a room to each other. To <i>greet</i> a relay is to send it this relay's clients, and to fetch the state and
/// the posts that this relay lacks. It does the same in return, and names the other holders, which are greeted next. So holders that share
/// a home find each other, and each pair ends with the same content.
/// </summary>
internal sealed class RoomExchange(
    RelaySettings settings, OpenRooms openRooms, RoomList rooms, RoomSnapshots snapshots, RemoteRelayList relays, RoomChannel channel)
{
    public void Greet(OpenRoom open, IEnumerable<RemoteRelay> others, Instant now)
    {
        foreach (var relay in others.Where(relay => open.Find(relay) is null))
        {
            open.Holders.Add(new Holder(relay));
            Restart(open, open.Holders[^1], now);
        }
    }

    /// <summary>Greets a holder again, because events may have been lost.</summary>
    public void Restart(OpenRoom open, Holder holder, Instant now) => Fetch(open, holder, new RoomFetch { Restarts = true }, now);

    /// <summary>Exchanges the state and the posts that differ.</summary>
    public void Refresh(OpenRoom open, Holder holder, Instant now) => Fetch(open, holder, new RoomFetch(), now);

    /// <summary>Greets a holder as soon as this relay knows it.</summary>
    public void NoteAbsent(OpenRoom open, ulong prefix)
    {
        if (open.Absent.Count == settings.MaxRelays)
            open.Absent.RemoveAt(0);
        if (!open.Absent.Contains(prefix))
            open.Absent.Add(prefix);
    }

    public void GreetAbsent(OpenRoom open, Instant now)
    {
        Greet(open, open.Absent.Select(relays.Find).OfType<RemoteRelay>(), now);
        open.Absent.RemoveAll(prefix => relays.Find(prefix) is not null);
    }

    public void OnFetch(OpenRoom open, RemoteRelay from, RoomMessage message, Instant now)
    {
        var fetch = message.Fetch;
        var known = open.Find(from);
        var holder = known ?? new Holder(from);
        if (known is null)
            open.Holders.Add(holder);

        // Unless the sender is greeting, it has not noticed that this relay has dropped it.
        if (known is null && fetch is not { Restarts: true, IsResponse: false })
            Restart(open, holder, now);
        else if (!fetch.IsResponse)
            Fetch(open, holder, new RoomFetch { Restarts = fetch.Restarts, IsResponse = true }, now);

        holder.FetchBeforeRoster = message;
        if (!fetch.Restarts)
            BeginServing(open, holder, now);
    }

    public void BeginServing(OpenRoom open, Holder holder, Instant now)
    {
        if (holder.UnservedFetch is null)
            channel.SendLazily(holder.Relay, Serve(open, holder, now));

        holder.UnservedFetch = holder.FetchBeforeRoster ?? holder.UnservedFetch;
        holder.FetchBeforeRoster = null;
    }

    public void OnCopy(OpenRoom open, Holder holder, ulong number, RoomCopy copy, Instant now)
    {
        var room = rooms.GetOrCreate(open.Code);
        rooms.Bind(room, copy.NameDigest, now);
        room.Members.Await(now + Room.RetentionFromMilliseconds(copy.AwaitMs));
        if (copy.Page.States.Any(state => snapshots.HasOvertakenDeletions(state, now)) || !snapshots.Merge(copy.Page, now))
            holder.TruncatedCopy = number;

        rooms.AdvanceRoom(room, now);
        if (!copy.Page.IsLast || holder.TruncatedCopy == number)
            return;

        holder.LastCopy = number;
        open.IsLive |= copy.IsLive && holder.HasResponded;
        foreach (var prefix in copy.Holders)
            NoteAbsent(open, prefix);

        GreetAbsent(open, now);
        RemoveUnconfirmedMembers(open, now);
    }

    /// <summary>Removes members that have left while a copy with them was on its way: their own relay has not mentioned them.</summary>
    public void RemoveUnconfirmedMembers(OpenRoom open, Instant now)
    {
        if (rooms.Find(open.Code) is not { } room || !open.Holders.TrueForAll(holder => holder.HasResponded))
            return;

        foreach (var member in room.Members.All.Where(each => each.IsUnconfirmed).ToArray())
        {
            if (ClientId.TryReadHome(member.Address, out var prefix) && relays.Find(prefix) is not null)
                room.Members.Leave(member.Id, member.Address, Departure.Unconfirmed, now);
        }

        rooms.AdvanceRoom(room, now);
    }

    private void Fetch(OpenRoom open, Holder holder, RoomFetch fetch, Instant now)
    {
        var room = rooms.Find(open.Code);
        holder.LastFetch = channel.NextNumber(now);
        holder.FetchedAt = now;
        holder.IsStale = false;
        fetch.WantsMembers = !open.IsLive;
        fetch.Fingerprint = room?.Fingerprint ?? 0;
        fetch.IsForHome = !fetch.IsResponse && openRooms.HomesOf(open).Others.Contains(holder.Relay);

        // The posts of authors that do not fit come again, and are dropped as duplicates.
        fetch.LastPosts.AddRange(Pagination.Split(room?.History.LastPosts ?? [], channel.PageBytes).FirstOrDefault([]));
        channel.Send(holder.Relay, new RoomMessage { Room = open.Code, Number = holder.LastFetch, Fetch = fetch }, now);
        if (!fetch.Restarts)
            return;

        holder.Greeting = holder.LastFetch;
        var clients = room?.OwnClients.Select(client => client.ToState()) ?? [];
        foreach (var page in Pagination.RosterOf(clients, open.LastEvent, channel.PageBytes))
            channel.Send(holder.Relay, new RoomMessage { Room = open.Code, Roster = page }, now);
    }

    private IEnumerable<RoomMessage> Serve(OpenRoom open, Holder holder, Instant now)
    {
        while (holder.UnservedFetch is { } request && open.Holders.Contains(holder))
        {
            var room = rooms.Find(open.Code);
            var awaitMs = room?.AwaitsMembers(now) == true ? (ulong)(room.Members.AwaitedUntil - now).TotalMilliseconds : 0;
            var last = new RoomCopy { Page = new SyncPage { IsLast = true }, IsLive = open.IsLive && room?.IsEmpty == false };
            foreach (var page in room is null ? [] : snapshots.PagesOf(room, request.Fetch, channel.PageBytes, now))
                yield return Response(new RoomCopy { Page = page, AwaitMs = awaitMs, NameDigest = room!.NameDigest });

            // Relays that were only asked whether they have the room are left out.
            last.Holders.AddRange(open.Holders.Where(each => each != holder && each.NextEvent > 0).Select(each => each.Relay.Id.Prefix));
            yield return Response(last);
            if (ReferenceEquals(holder.UnservedFetch, request))
                holder.UnservedFetch = null;

            RoomMessage Response(RoomCopy copy) => new() { Room = open.Code, Number = request.Number, Copy = copy };
        }
    }
}
