using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Applies the rosters and events of other holders, in the order of their numbers: letters and broadcasts overtake each other.
/// </summary>
internal sealed class RoomEventReceiver(
    RelaySettings settings,
    RoomList rooms,
    RoomMoves moves,
    RoomSnapshots snapshots,
    RemotePosts posts,
    RoomExchange exchange,
    Seats seats,
    HeldLetters heldLetters,
    RelayCounters counters)
{
    private const int MaxEarlyBytes = 16 << 20;

    private long _earlyBytes;

    public void OnEvent(OpenRoom open, Holder holder, RoomMessage message, Instant now)
    {
        if (holder.NextEvent is not { } next || message.Number < next)
        {
            // A roster replaces earlier changes of clients. Anything else is better late than lost.
            if (message.Client is null)
                Apply(open, holder, message, now);

            return;
        }

        // The newcomer's first letter may come next.
        if (message.Number > next && message.Client is { HasLeft: false } newcomer && !holder.Clients.ContainsKey(newcomer.Id))
            Apply(open, holder, newcomer, now);

        holder.Early.Enqueue(message, message.Number);
        _earlyBytes += message.CalculateSize();
        Release(open, holder, skipsGaps: false, now);
        if (holder.Early.Count > 0 && _earlyBytes > settings.Rooms.Memory.Scale(MaxEarlyBytes))
            SkipGap(open, holder, now);
    }

    public void OnRoster(OpenRoom open, Holder holder, Roster page, Instant now)
    {
        if (page.Page == 0)
            holder.PartialRoster = new PartialRoster(page.Version, holder.Clients, settings.MaxRemoteClients);
        if (holder.PartialRoster is not { } roster || !roster.TryBeginPage(page))
            return;

        foreach (var client in page.Clients)
            roster.Add(client);

        if (!page.IsLast)
            return;

        Release(open, holder, skipsGaps: true, now);
        holder.PartialRoster = null;
        holder.NextEvent = page.Version + 1;
        foreach (var client in roster.Clients.Values)
            Apply(open, holder, client, now);

        foreach (var id in holder.Clients.Keys.Where(id => !roster.Clients.ContainsKey(id)))
            Remove(holder, id, Departure.RelayTimedOut, now);

        exchange.BeginServing(open, holder, now);
    }

    /// <summary>Stops waiting for an event, and fetches whatever it has changed.</summary>
    public void SkipGap(OpenRoom open, Holder holder, Instant now)
    {
        counters.GapsGivenUp++;
        Release(open, holder, skipsGaps: true, now);
        exchange.Restart(open, holder, now);
    }

    /// <summary>Removes a holder with its clients.</summary>
    public void Remove(OpenRoom open, Holder holder, Departure departure, Instant now)
    {
        open.Holders.Remove(holder);
        Release(open, holder, skipsGaps: true, now);
        foreach (var id in holder.Clients.Keys)
            Remove(holder, id, departure, now);
    }

    private void Release(OpenRoom open, Holder holder, bool skipsGaps, Instant now)
    {
        while (holder.Early.TryPeek(out var message, out var number) && (skipsGaps || number <= holder.NextEvent))
        {
            _earlyBytes -= holder.Early.Dequeue().CalculateSize();
            holder.NextEvent = number + 1;
            holder.GapEndsAt = Instant.Never;
            Apply(open, holder, message, now);
        }

        if (holder.Early.Count > 0)
            holder.GapEndsAt = Instant.Min(holder.GapEndsAt, now + settings.OrderPatience);
    }

    private void Apply(OpenRoom open, Holder holder, RoomMessage message, Instant now)
    {
        if (message.Broadcast is { } broadcast)
        {
            broadcast.Room = open.Code;
            posts.Receive(broadcast, holder.Relay, holder.Clients.GetValueOrDefault(broadcast.Client), now);
        }
        else if (message.Writes is { } writes)
        {
            writes.Room = open.Code;
            snapshots.Merge(writes, now);
            heldLetters.OnEventApplied(holder, message.Number);
        }
        else
        {
            // A room can become empty at one relay while a client enters it at another. Then only one of the two has the state.
            var client = message.Client;
            var hasEntered = client.Member?.Entry != holder.Clients.GetValueOrDefault(client.Id)?.Member?.Entry;
            holder.IsStale |= hasEntered && client.Member is { } member && member.FoundState != rooms.HasState(open.Code);
            Apply(open, holder, client, now);
            open.IsLive |= !client.HasLeft && !message.IsProvisional
                && open.Holders.TrueForAll(each => each is { HasResponded: true, IsStale: false });
            if (holder.IsStale && holder.LastCopy == holder.LastFetch)
                exchange.Refresh(open, holder, now);
        }
    }

    private void Apply(OpenRoom open, Holder holder, ClientState state, Instant now)
    {
        var isNew = !holder.Clients.TryGetValue(state.Id, out var client);
        if (state.HasLeft)
        {
            Remove(holder, state.Id, Departure.Of(state), now);
        }
        else if (!holder.Relay.MayReport(state) || (isNew && holder.Relay.ClientsInOpenRooms >= settings.MaxRemoteClients))
        {
            counters.Refused++;
        }
        else
        {
            holder.Clients[state.Id] = client ??= new RemoteClient(state.Id, state.Module);
            client.PlainUser = state.User;
            if (isNew)
                holder.Relay.ClientsInOpenRooms++;

            rooms.Bind(rooms.GetOrCreate(open.Code), state.NameDigest, now);
            moves.Move(client, open.Code, state.Member, Departure.Graceful, now);
            seats.OnEntered(open.Code, state.Member);
        }
    }

    private void Remove(Holder holder, string id, Departure departure, Instant now)
    {
        if (!holder.Clients.Remove(id, out var client))
            return;

        holder.Relay.ClientsInOpenRooms--;
        moves.Move(client, code: null, member: null, departure, now);
    }
}
