using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Sees to it that the homes of a room have the state that this relay keeps of it: when the room closes, and when the view changes. A relay
/// that is no home deletes its copy once every home has sent a receipt, so that old state cannot return.
/// </summary>
internal sealed class RoomHandOver(
    RoomPlacement placement,
    OpenRooms openRooms,
    RoomArchive archive,
    RoomSnapshots snapshots,
    RoomEventSender events,
    RoomChannel channel)
{
    /// <summary>The size of the states on offer. A home keeps them in memory until it has saved them.</summary>
    private const int WindowBytes = 8 << 20;

    /// <summary>Clients wait while this many rooms are placed.</summary>
    private const int RoomsPerTurn = 256;

    /// <summary>A home that hangs must not let waiters pile up. They ask again.</summary>
    private const int MaxWaitersPerRoom = 1000;

    private static readonly TimeSpan ReceiptTimeout = TimeSpan.FromSeconds(10);

    private readonly Queue<string> _queue = [];
    private readonly HashSet<string> _queued = [];
    private readonly Dictionary<string, Offer> _offers = [];

    /// <summary>The rooms that a home is likely to lack. A room that has merely closed is not among them.</summary>
    private readonly HashSet<string> _unsettled = [];

    /// <summary>Those of them for which some home has sent a receipt.</summary>
    private readonly HashSet<string> _copied = [];

    /// <summary>For each room, the actions that wait for its next offer to be saved.</summary>
    private readonly Dictionary<string, List<Action>> _waiters = [];

    private long _offeredBytes;
    private long _viewVersion = -1;

    public bool HasWork => !archive.IsListing && (_viewVersion != placement.Version || (_queue.Count > 0 && _offeredBytes < WindowBytes));

    public bool IsSettled => !archive.IsListing && _viewVersion == placement.Version && _unsettled.Count == 0;

    /// <summary>The number of rooms that a home may lack.</summary>
    public int UnsettledCount => _viewVersion == placement.Version ? _unsettled.Count : archive.Codes.Count();

    /// <summary>The number of rooms that no home is known to have.</summary>
    public int UncopiedCount => _viewVersion == placement.Version ? _unsettled.Count - _copied.Count : UnsettledCount;

    /// <summary>The number of parts of states that this relay has sent or received so far.</summary>
    public long Progress { get; private set; }

    public void Enqueue(string code)
    {
        if (_queued.Add(code))
            _queue.Enqueue(code);
    }

    /// <summary>Runs an action once a home has saved a room's present state in its folder, and never if the offer fails.</summary>
    public void AfterSaveAtHome(string code, Action run)
    {
        var waiters = _waiters.GetValueOrDefault(code) ?? (_waiters[code] = []);
        if (waiters.Count < MaxWaitersPerRoom)
            waiters.Add(run);

        // A new offer would end the running one. With busy pages, none would ever be complete.
        if (!_offers.ContainsKey(code))
            Enqueue(code);
    }

    public void Advance(Instant now)
    {
        if (HasWork && _viewVersion != placement.Version)
        {
            _viewVersion = placement.Version;
            _offeredBytes = 0;
            _offers.Clear();
            _waiters.Clear();
            _unsettled.Clear();
            _copied.Clear();
            foreach (var code in archive.Codes)
                Unsettle(code);
        }

        for (var count = 0; count < RoomsPerTurn && HasWork; count++)
            Begin(_queue.Dequeue(), now);
    }

    public void Tick(Instant now)
    {
        foreach (var (code, offer) in _offers)
        {
            // On a slow line, an offer waits behind the states of earlier ones.
            if (offer.Awaited.Exists(channel.IsBusy))
                offer.EndsAt = now + ReceiptTimeout;
            if (now < offer.EndsAt)
                continue;

            Withdraw(code);
            Unsettle(code);
        }
    }

    public void OnOffer(RemoteRelay from, RoomMessage message, Instant now)
    {
        var code = message.Room;
        var offer = message.Offer;
        var response = new RoomMessage { Room = code, Number = message.Number };
        _offers.GetValueOrDefault(code)?.IsTakenForHome = true;
        if (offer.Part is null && archive.Describe(code, now)?.Fingerprint != offer.Fingerprint)
            channel.Send(from, new RoomMessage(response) { WantsState = true }, now);
        else if (offer.Part is null || (TryMerge(from, message, now) && offer.IsLast))
            archive.AfterSave(code, at => channel.Send(from, new RoomMessage(response) { Receipt = true }, at), now);
    }

    public void OnResponse(RemoteRelay from, RoomMessage message, Instant now)
    {
        if (!_offers.TryGetValue(message.Room, out var offer) || offer.Number != message.Number)
            return;

        if (message.WantsState)
        {
            channel.SendLazily(from, PartsOf(message.Room, offer, now));
            return;
        }

        if (!offer.Awaited.Remove(from))
            return;

        if (from.Profile is { HasFolder: true })
        {
            offer.Waiters.ForEach(run => run());
            offer.Waiters.Clear();
        }

        if (_unsettled.Contains(message.Room))
            _copied.Add(message.Room);
        if (offer.Awaited.Count == 0)
            Complete(message.Room, offer, now);
    }

    private void Settle(string code)
    {
        _unsettled.Remove(code);
        _copied.Remove(code);
    }

    private void Unsettle(string code)
    {
        _unsettled.Add(code);
        Enqueue(code);
    }

    private void Begin(string code, Instant now)
    {
        _queued.Remove(code);
        Withdraw(code);
        _waiters.Remove(code, out var waiters);
        if (archive.Describe(code, now) is not { } state || placement.HomesOf(code) is not { Others.Length: > 0 } homes)
        {
            Settle(code);
            return;
        }

        var offer = _offers[code] = new Offer(channel.NextNumber(now), state, homes.IncludesSelf, [.. homes.Others], waiters ?? []);
        offer.EndsAt = now + ReceiptTimeout;
        _offeredBytes += state.Bytes;
        channel.Send(homes.Others, new() { Room = code, Number = offer.Number, Offer = new() { Fingerprint = state.Fingerprint } }, now);
    }

    private IEnumerable<RoomMessage> PartsOf(string code, Offer offer, Instant now)
    {
        RoomWrites[] parts = _offers.GetValueOrDefault(code) == offer ? [.. archive.Read(code, channel.PageBytes, now)] : [];
        for (var i = 0; i < parts.Length; i++)
        {
            var part = new RoomOffer { Part = parts[i], Index = (uint)i, IsLast = i == parts.Length - 1 };
            Progress++;
            yield return new RoomMessage { Room = code, Number = offer.Number, Offer = part };
        }
    }

    /// <summary>Returns whether this relay has now taken all parts up to this one.</summary>
    private bool TryMerge(RemoteRelay from, RoomMessage message, Instant now)
    {
        var code = message.Room;
        var offer = message.Offer;
        var before = archive.Describe(code, now)?.Fingerprint;
        offer.Part.Room = code;
        if ((offer.Index > 0 && from.LastOfferedPart != (message.Number, offer.Index - 1))
            || !archive.TryLoad(code, now) || snapshots.HasOvertakenDeletions(offer.Part, now)
            || !snapshots.Merge(offer.Part, now))
            return false;

        from.LastOfferedPart = (message.Number, offer.Index);
        Progress++;
        if (archive.Describe(code, now)?.Fingerprint != before)
            events.Send(new RoomMessage { Room = code, Writes = offer.Part }, now);
        if (offer.IsLast && !placement.HomesOf(code).IncludesSelf)
            Unsettle(code);

        return true;
    }

    private void Complete(string code, Offer offer, Instant now)
    {
        Withdraw(code);
        Settle(code);
        if (_waiters.ContainsKey(code))
            Enqueue(code);

        // A relay that drains may return. An open room is offered again when it closes.
        if (offer.IsHome || placement.IsDraining || _viewVersion != placement.Version || openRooms.Find(code) is not null)
            return;

        // The relays that stand in for a failing folder may have none.
        if (archive.HasFolder && !placement.OffersFolder)
            return;

        // The relay that takes this one for a home may have lost the others. So they have to send their receipts again.
        if (!offer.IsTakenForHome && archive.Describe(code, now)?.Fingerprint == offer.State.Fingerprint)
            archive.Delete(code);
        else
            Unsettle(code);
    }

    private void Withdraw(string code)
    {
        if (_offers.Remove(code, out var offer))
            _offeredBytes -= offer.State.Bytes;
    }

    private sealed record Offer(ulong Number, KeptState State, bool IsHome, List<RemoteRelay> Awaited, List<Action> Waiters)
    {
        public Instant EndsAt { get; set; }

        /// <summary>Whether another relay has offered the room to this one meanwhile.</summary>
        public bool IsTakenForHome { get; set; }
    }
}
