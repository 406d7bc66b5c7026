using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Sends <i>letters</i>, which are messages for a single client, to that client's relay. A client's id identifies its relay.
/// </summary>
internal sealed class LetterSender(RelaySettings settings, PresencePublisher presence, RemoteRelayList relays, RelayCounters counters)
{
    /// <summary>The maximum number of relays to look up at a time, because clients can send to invented ids.</summary>
    private const int MaxLookups = 16;

    /// <summary>The queues for other relays, by the first 64 bits of the relay's id, which all ids of its clients share.</summary>
    private readonly Dictionary<ulong, LetterQueue> _queues = [];
    private readonly HashSet<LetterQueue> _unflushed = [];
    private ulong _sequence;
    private int _lookups;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _unflushed.Count > 0 ? Instant.Zero : Instant.EarliestOf(_queues.Values, letters => letters.RetryAt);

    /// <summary>Whether the relays that are alive have received all letters.</summary>
    public bool IsIdle => _queues.All(each => each.Value.IsEmpty || relays.Find(each.Key)?.Profile is null);

    public long QueuedRoomBytes(RemoteRelay relay) => _queues.GetValueOrDefault(relay.Id.Prefix)?.RoomBytes ?? 0;

    public void DropRoomLetters(RemoteRelay relay) => _queues.GetValueOrDefault(relay.Id.Prefix)?.DropRoomLetters();

    /// <summary>Queues a letter about a room. It leaves with the next <see cref="Flush"/>, together with the others of this turn.</summary>
    public void Enqueue(RemoteRelay to, Letter letter, Instant now)
    {
        var letters = _queues.GetValueOrDefault(to.Id.Prefix) ?? (_queues[to.Id.Prefix] = new LetterQueue(settings));
        letters.Relay = to.Id;
        if (letters.TryAdd(letter, now))
            _unflushed.Add(letters);
        else
            OnLost(letter, to);
    }

    public void Flush(RelayTurn turn)
    {
        foreach (var letters in _unflushed)
            SendNext(letters, turn);

        _unflushed.Clear();
    }

    /// <summary>Sends a message as soon as earlier ones for the same relay have arrived or timed out.</summary>
    /// <param name="home">The first 64 bits of the receiving relay's id.</param>
    /// <param name="letter">The message.</param>
    /// <param name="turn">The current time and the output.</param>
    public void Send(ulong home, Letter letter, RelayTurn turn)
    {
        if (OpenQueue(home, turn) is not { } letters)
            counters.Unaddressable++;
        else if (letters.TryAdd(letter, turn.Now))
            SendNext(letters, turn);
        else
            counters.LettersLost++;
    }

    /// <summary>Asks a relay to publish its roster, the full list of its clients, unless it was asked recently.</summary>
    public void RequestRoster(RemoteRelay relay, RelayTurn turn)
    {
        if (relay.NextRosterRequestAt > turn.Now)
            return;

        relay.NextRosterRequestAt = turn.Now + PresencePublisher.RosterInterval;
        var letters = OpenQueue(relay.Id.Prefix, turn)!;
        letters.RequestRoster();
        SendNext(letters, turn);
    }

    /// <summary>Processes the outcome of a message that <see cref="IRelayOutput.Send"/> sent.</summary>
    public void OnSendResult(in PeerId to, bool isDelivered, RelayTurn turn)
    {
        if (!_queues.TryGetValue(to.Prefix, out var letters))
            return;

        foreach (var letter in letters.OnSendResult(isDelivered, turn.Now))
            OnLost(letter, relays.Find(to.Prefix));

        SendNext(letters, turn);
        if (letters.IsEmpty)
            _queues.Remove(to.Prefix);
    }

    /// <summary>Processes the result of a lookup that <see cref="IRelayOutput.Find"/> started.</summary>
    public void OnLookupResult(in PeerId target, IReadOnlyList<Contact> closest, RelayTurn turn)
    {
        _lookups--;
        var relay = ClientId.RelayAmong(closest, target.Prefix);

        // The relay may have become known during the lookup.
        if (!_queues.TryGetValue(target.Prefix, out var letters) || letters.Relay is not null)
            return;

        if (relay is not null)
        {
            letters.Relay = relay;
            SendNext(letters, turn);
        }
        else
        {
            counters.Unaddressable += letters.Waiting;
            _queues.Remove(target.Prefix);
        }
    }

    /// <summary>Retries the undelivered batches that are due.</summary>
    public void Advance(RelayTurn turn)
    {
        foreach (var letters in _queues.Values.Where(letters => letters.RetryAt <= turn.Now))
            Send(letters, letters.BeginRetry(), turn);
    }

    /// <summary>
    /// Gets or creates the queue for a relay. A new queue for an unknown relay starts a lookup; the result is null if too many are running.
    /// </summary>
    private LetterQueue? OpenQueue(ulong home, RelayTurn turn)
    {
        var relay = relays.Find(home);
        if (!_queues.TryGetValue(home, out var letters))
        {
            if (relay is null && _lookups >= MaxLookups)
                return null;

            letters = new LetterQueue(settings);
            _queues.Add(home, letters);
            if (relay is null)
            {
                _lookups++;
                turn.Output.Find(PeerId.FromPrefix(home));
            }
        }

        if (relay is not null)
            letters.Relay = relay.Id;

        return letters;
    }

    /// <summary>A relay that is gone needs no news of rooms.</summary>
    private void OnLost(Letter letter, RemoteRelay? to)
    {
        if (!letter.IsAboutRoom || to is not null)
            counters.LettersLost++;

        to?.NeedsReset |= letter.IsAboutRoom;
    }

    private void SendNext(LetterQueue letters, RelayTurn turn)
    {
        // Sequence numbers are based on the clock. If a relay reused them after a crash, receivers would drop its batches as duplicates.
        var sequence = Math.Max(_sequence + 1, (ulong)turn.Now.Micros);
        if (letters.StartNextBatch(sequence, turn.Now) is not { } next)
            return;

        _sequence = sequence;
        presence.PublishChanges(turn);
        next.Version = presence.Version;
        Send(letters, next, turn);
    }

    private static void Send(LetterQueue to, Letters letters, RelayTurn turn) =>
        turn.Send(to.Relay!.Value, new RelayMessage { Letters = letters });
}
