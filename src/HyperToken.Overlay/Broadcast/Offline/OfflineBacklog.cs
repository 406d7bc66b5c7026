using System.Runtime.CompilerServices;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Offline;

/// <summary>
/// Keeps the messages of a server that have reached nobody, however long that lasts. The <see cref="BroadcastPublisher"/> sends them anew
/// when it has a contact again. A peer cannot tell whether it is offline or the others have crashed, so only a goodbye of its last contact
/// shows that nobody misses its messages.
/// </summary>
internal sealed class OfflineBacklog(
    BroadcastSettings settings, MessageMemory memory, UnconfirmedMessages unconfirmed, OwnChunks chunks, PeerCounters counters)
{
    /// <summary>Also the pause after a failure, in which the routing table learns that its contacts are unreachable.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    // Allocated on first use: most peers are never offline.
    private Queue<HeldMessage>? _waiting;
    private SharedCount _bytes;
    private bool _isInMemory;
    private Instant _resumesAt;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    public bool IsEmpty => _waiting is null;

    /// <summary>Whether the host has to refuse the application's broadcasts, unless it has leaves that would get them.</summary>
    public bool IsFull => !IsEmpty && _bytes.Total >= settings.Repair.MaxBytes;

    /// <summary>Whether a peer without contacts is offline, and not just alone.</summary>
    public bool ExpectsOthers { get; private set; }

    /// <inheritdoc cref="SharedCount.ShareWith"/>
    public void ShareLimit(StrongBox<long>? sum) => _bytes.ShareWith(sum);

    public void OnSignal(PeerSignal signal)
    {
        ExpectsOthers = signal switch
        {
            NetworkExpected expected => expected.IsExpected,
            ContactEvicted evicted => !evicted.HasLeft,
            RolePublished { Snapshot: { Role: PeerRole.Leaf, Supernodes.Count: > 0 } } => false,
            _ => ExpectsOthers,
        };
    }

    /// <summary>Keeps a message of this peer that has reached nobody. Returns false if nobody misses it, or there is no room.</summary>
    public bool TryKeep(HeldMessage held, Turn turn)
    {
        if (!settings.KeepsWhileOffline || held.IsOwnHousekeeping || !(ExpectsOthers || turn.Neighbours.Table.Count > 0))
            return false;

        var messages = held.Envelope.OpenAll();
        if (!Array.Exists(messages, OutlastsAnOutage))
            return false;

        // The application's broadcasts are refused from now on, so those that were accepted before exceed the limit only by a little.
        if (IsFull && !Array.Exists(messages, message => InternalMessageTypes.IsForApplication(message.Type, message.ClientId)))
        {
            counters.OfflineDropped += held.Count;
            return false;
        }

        Add(held, turn.Now);
        return true;
    }

    /// <summary>Returns the next message that may be sent, or null.</summary>
    public HeldMessage? Peek(Instant now) => now >= _resumesAt ? _waiting?.Peek() : null;

    /// <summary>Takes the next message, and retains it for repair as if it had just been published.</summary>
    public HeldMessage Take(Instant now)
    {
        HideFromRepair();
        var held = _waiting!.Dequeue();
        _bytes.Add(-held.Length);
        if (held.IsChunk)
            chunks.TakeSlots(held);
        else
            unconfirmed.Remove(held.Count, held.Length);

        if (_waiting.Count == 0)
        {
            _waiting = null;
            NextDeadline = Instant.Never;
        }

        return memory.KeepAnew(held, now);
    }

    /// <summary>
    /// Call this before a server gets a digest. A repaired copy would count the outage towards its age. It could expire before it has
    /// spread, and that server would then take the new copy for a duplicate, and acknowledge it without forwarding it.
    /// </summary>
    public void HideFromRepair()
    {
        if (_isInMemory)
            memory.RemoveOfflineMessages();

        _isInMemory = false;
    }

    public void Advance(Instant now)
    {
        if (NextDeadline <= now)
            NextDeadline = now + PollInterval;
    }

    /// <summary>Relays reconcile their rooms themselves, and what their clients have said is soon outdated.</summary>
    private static bool OutlastsAnOutage(EnvelopeBody message) =>
        message is { ClientId: null, Type: not (InternalMessageTypes.Relay or InternalMessageTypes.Lobby or InternalMessageTypes.Status) };

    private void Add(HeldMessage held, Instant now)
    {
        (_waiting ??= []).Enqueue(held);
        _bytes.Add(held.Length);
        if (held.IsChunk)
            chunks.FreeSlots(held);
        else
            unconfirmed.Add(held.Count, held.Length);

        // After a sleep, the memory has a copy of the message.
        held.Custody = Custody.Offline;
        memory.Find(held.Id)?.Custody = Custody.Offline;
        _isInMemory = true;
        _resumesAt = now + PollInterval;
        NextDeadline = Instant.Min(NextDeadline, _resumesAt);
    }
}

/// <summary>Whether this peer should be part of a network that it has not reached yet, because it has bootstrap peers.</summary>
internal sealed record NetworkExpected(bool IsExpected) : PeerSignal;
