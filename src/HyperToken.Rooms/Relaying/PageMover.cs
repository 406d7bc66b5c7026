using HyperToken.Overlay.LifeCycle;
using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Moves the pages in rooms to other relays, when this relay drains or stops. If all went at once, most would wait at the other relays for
/// so long that their rooms saw them leave. So only a few are on their way at a time, and the next goes when one has arrived.
/// </summary>
/// <remarks>
/// A page that <see cref="ClientTraits.CanMove"/> is asked, and keeps its connection until another relay has welcomed it. Any other page
/// moves only when its connection closes, and may find no relay. So a drain leaves it alone, and only a stop <i>dismisses</i> it.
/// </remarks>
internal sealed class PageMover(ClientList clients, RoomList rooms, OpenRooms openRooms, RoomPlacement placement, Evictions evictions)
{
    public const int MaxUnderWay = 128;

    /// <summary>The time after which a page that has not arrived makes way for the next.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>The end of a stop's time is kept free for the pages' last writes and for the hand-over.</summary>
    private static readonly TimeSpan MaxReserve = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<RelayClient, Move> _moves = [];
    private readonly Queue<Move> _waiting = [];
    private readonly List<Move> _underWay = [];
    private bool _isDrainDue;
    private Instant _pollAt;
    private Instant _progressAt = Instant.Never;
    private Schedule? _schedule;

    /// <summary>The number of pages that have yet to arrive.</summary>
    public int Remaining => _moves.Count;

    /// <summary>The number of dismissed pages that the relay has stopped waiting for.</summary>
    public int GivenUp { get; private set; }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _moves.Count > 0 ? _pollAt : Instant.Never;

    private bool HasSuccessors => placement.Staying.Any();

    /// <summary>Begins or undoes a drain. Pages that come later stay until the relay stops.</summary>
    public void SetDraining(bool isDraining)
    {
        _isDrainDue = isDraining;
        BeginDrainIfPossible();
    }

    /// <summary>Makes a page move, and closes its connection within a time limit even if it cannot.</summary>
    /// <returns>False if nothing is gained by waiting. The caller then closes the connection.</returns>
    public bool TryDismiss(RelayClient client, TimeSpan limit, Instant now)
    {
        if (client.Member is null || !HasSuccessors)
            return false;

        Enqueue(client).IsDismissed = true;
        var endsAt = now + limit - Durations.Shorter(limit / 2, MaxReserve);
        _schedule = new Schedule(now, Instant.Min(endsAt, _schedule?.EndsAt ?? Instant.Never), _waiting.Count);
        return true;
    }

    public void Advance(Instant now)
    {
        BeginDrainIfPossible();
        if (now < NextDeadline)
            return;

        _pollAt = now + PollInterval;
        _progressAt = Instant.Min(_progressAt, now);
        EndMoves(now);
        if (!HasSuccessors || now >= _schedule?.EndsAt || now >= _progressAt + NodeLifeCycle.Patience)
            GiveUp(now);

        while (_waiting.Count > 0 && (_underWay.Count < MaxUnderWay || _waiting.Count > _schedule?.MayWaitAt(now)))
            Begin(_waiting.Dequeue(), now);

        // The pages whose connections are closed need this relay no more. They were watched only to set the pace.
        if (_waiting.Count == 0 && !_underWay.Exists(move => move.IsAsked))
            Reset();
    }

    private static bool CanBeAsked(RelayClient client) => client is { Traits.CanMove: true, Member.IsFrozen: false, OfflineBuffer: null };

    /// <summary>Plain clients see a page leave when its address changes. They and server code do not repeat a lost letter.</summary>
    private static bool HasOnlyPages(Room room) => room.Size == room.Members.PageCount;

    private void BeginDrainIfPossible()
    {
        if (!_isDrainDue || !HasSuccessors)
            return;

        _isDrainDue = false;
        foreach (var client in clients.All.Where(CanMoveUnnoticed))
            Enqueue(client);
    }

    private bool CanMoveUnnoticed(RelayClient client) => CanBeAsked(client) && HasOnlyPages(rooms.Find(client.Room!)!);

    private Move Enqueue(RelayClient client)
    {
        if (!_moves.TryGetValue(client, out var move))
            _waiting.Enqueue(_moves[client] = move = new Move(client));

        return move;
    }

    private void Begin(Move move, Instant now)
    {
        // The page may have left or changed rooms while it waited.
        var client = move.Client;
        var isMember = IsHere(client) && client.Member is not null;
        if (!isMember || !(move.IsDismissed || (placement.IsDraining && CanMoveUnnoticed(client))))
        {
            End(move, now);
            return;
        }

        move.Place = (client.Room!, client.Member!.Id);
        move.TimesOutAt = now + Patience;
        move.IsAsked = CanBeAsked(client);
        _underWay.Add(move);
        if (move.IsAsked)
            client.Send(ServerNotices.MoveWanted(), Urgency.Certain);
        else
            evictions.Add(client, EvictionReason.Stopping, now);
    }

    private void EndMoves(Instant now)
    {
        foreach (var move in _underWay.ToArray())
        {
            // Without a client here, the relay would close the room, and not hear of the arrival.
            openRooms.Find(move.Place.Room)?.KeepOpen(now);
            var hasGone = rooms.Find(move.Place.Room)?.Members.Find(move.Place.Member)?.Address != move.Client.Id;
            if (hasGone)
                _progressAt = now;
            else if (now < move.TimesOutAt)
                continue;
            else if (move.IsDismissed)
                GivenUp++;

            _underWay.Remove(move);
            End(move, now);
        }
    }

    private void GiveUp(Instant now)
    {
        GivenUp += _moves.Values.Count(move => move.IsDismissed);
        foreach (var move in _moves.Values.ToArray())
            End(move, now);

        Reset();
    }

    private void End(Move move, Instant now)
    {
        _moves.Remove(move.Client);
        var hasAbandonedSession = move.Client is { OfflineBuffer: not null, Room: null };
        if ((move.IsDismissed || hasAbandonedSession) && IsHere(move.Client))
            evictions.Add(move.Client, EvictionReason.Stopping, now);
    }

    private void Reset()
    {
        _moves.Clear();
        _waiting.Clear();
        _underWay.Clear();
        _progressAt = Instant.Never;
        _schedule = null;
    }

    private bool IsHere(RelayClient client) => clients.Find(client.Id) == client;

    private sealed class Move(RelayClient client)
    {
        public RelayClient Client => client;

        public bool IsDismissed { get; set; }

        public bool IsAsked { get; set; }

        /// <summary>Where to look for the page's new address. The client loses both when the page arrives.</summary>
        public (string Room, string Member) Place { get; set; }

        public Instant TimesOutAt { get; set; }
    }

    /// <summary>The slowest pace that ends in time. If the other relays are slower still, an even flow is the best for them.</summary>
    private sealed record Schedule(Instant BeganAt, Instant EndsAt, int Pages)
    {
        public double MayWaitAt(Instant now) => Pages * ((EndsAt - now) / (EndsAt - BeganAt));
    }
}
