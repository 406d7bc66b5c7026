using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Records;

/// <summary>
/// Publishes a leaf's <see cref="LocateRecord"/>: stores it at the supernodes closest to the leaf's id. It does so shortly after the leaf's
/// supernodes have changed, so that several quick changes need only one record, and renews the record after half of its life.
/// While the same keepers store it each time, renewals come later, and only ask those keepers for closer peers.
/// </summary>
internal sealed class LocatePublisher
{
    /// <summary>
    /// The amount to raise the sequence number by if peers already store a higher one. That happens if an earlier start had a higher
    /// incarnation (the number that identifies a run of the peer).
    /// </summary>
    private const ulong SequenceJump = 1 << 20;

    /// <summary>
    /// The low bits of a sequence number count the records of one run; the rest is the incarnation. If the count overflows, the next
    /// run may find its numbers taken, and then adds <see cref="SequenceJump"/>.
    /// </summary>
    private const int SequenceBits = 7;

    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MergeTime = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(2);
    private readonly PeerId _self;
    private readonly KeyPair? _keys;
    private readonly RandomSource _random;
    private readonly LookupStarter _lookups;
    private readonly PeerCounters _counters;
    private readonly HashSet<PeerId> _pending = [];
    private Contact[] _supernodes = [];
    private Contact[] _keepers = [];
    private bool _haveKeepersStayed;
    private ulong _sequence;
    private uint? _lookup;
    private Instant _dueAt = Instant.Never;
    private Instant _responseDeadline = Instant.Never;
    private int _sent;
    private int _kept;
    private bool _isBehind;

    public LocatePublisher(PeerId self, ulong incarnation, KeyPair? keys, RandomSource random, LookupStarter lookups, PeerCounters counters)
    {
        _self = self;
        _keys = keys;
        _random = random;
        _lookups = lookups;
        _counters = counters;
        _sequence = incarnation << SequenceBits;
    }

    /// <summary>The lifetime of each record.</summary>
    public TimeSpan TimeToLive { get; init; } = SignedRecord.MaxTimeToLive;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => Instant.Min(_dueAt, _responseDeadline);

    /// <summary>Whether the last record went to the keepers of the one before it, and all of them have stored it.</summary>
    private bool AreKeepersSettled => _haveKeepersStayed && _kept == LocateReplicas.Count;

    /// <summary>Applies a change of role or attachments.</summary>
    public void OnRolePublished(RoleSnapshot role, Instant now)
    {
        Contact[] supernodes = role.IsLeaf
            ? [.. role.Supernodes.Where(supernode => supernode.Id != _self).Take(LocateRecord.MaxSupernodes)]
            : [];
        if (IsSame(supernodes))
            return;

        _supernodes = supernodes;
        _haveKeepersStayed = false;
        if (supernodes.Length > 0)
            _dueAt = Instant.Min(_dueAt, now + Delay);
        else
            Stop();
    }

    /// <summary>Stores the leaf's record anew once the networks have merged, because searches will then ask other keepers.</summary>
    public void OnNetworksMerging(Instant now)
    {
        if (_supernodes.Length == 0)
            return;

        _keepers = [];
        _haveKeepersStayed = false;
        _dueAt = Instant.Min(_dueAt, now + MergeTime + (_random.Next(256) * (MergeTime / 512)));
    }

    public void Advance(Turn turn)
    {
        if (_responseDeadline <= turn.Now)
            EvaluateResponses(turn.Now);
        if (_dueAt > turn.Now)
            return;

        // Only one lookup runs at a time, so postpone this publication.
        if (_lookup is not null)
        {
            _dueAt = turn.Now + Delay;
            return;
        }

        _dueAt = turn.Now + RenewalAfter();
        _lookup = _lookups.NextNumber;
        if (AreKeepersSettled)
            _lookups.StartFrom(_keepers, LookupPurpose.Locate, _self, turn.Output);
        else
            _lookups.Start(LookupPurpose.Locate, _self, LocateReplicas.LookupWidth, turn.Neighbours, turn.Output);
    }

    /// <summary>Continues after a lookup. Returns false if the lookup does not belong to this component.</summary>
    public bool OnLookupCompleted(LookupCompleted lookup, Turn turn)
    {
        if (lookup.Number != _lookup)
            return false;

        _lookup = null;
        if (_supernodes.Length > 0)
            Publish([.. lookup.Result.Closest.Take(LocateReplicas.Count)], turn);

        return true;
    }

    /// <summary>Processes a peer's response to a request to store the record.</summary>
    public void OnStoreReply(Contact from, StoreReplyFrame reply, Instant now)
    {
        if (reply.Request != _sequence || !_pending.Remove(from.Id))
        {
            _counters.UnmatchedReplies++;
            return;
        }

        if (reply.Outcome is StoreOutcome.Stored or StoreOutcome.Renewed)
            _kept++;
        else
            _counters.StoresFailed++;

        _isBehind |= reply.Outcome is StoreOutcome.Older or StoreOutcome.Conflict;
        if (_pending.Count == 0)
            EvaluateResponses(now);
    }

    /// <summary>Handles a peer that cannot be reached.</summary>
    public void OnSendFailed(Contact contact, StoreFrame store, Instant now)
    {
        if (store.Request != _sequence || !_pending.Remove(contact.Id))
            return;

        _counters.StoresFailed++;
        if (_pending.Count == 0)
            EvaluateResponses(now);
    }

    /// <summary>
    /// Whether the supernodes are the same as in the current record: the same primary, and the same standbys in any order.
    /// </summary>
    private bool IsSame(Contact[] supernodes) =>
        supernodes.Length == _supernodes.Length
        && (supernodes.Length == 0 || supernodes[0].Id == _supernodes[0].Id)
        && Array.TrueForAll(supernodes, supernode => Array.Exists(_supernodes, other => other.Id == supernode.Id));

    private void Publish(Contact[] keepers, Turn turn)
    {
        _haveKeepersStayed = keepers.Select(keeper => keeper.Id).SequenceEqual(_keepers.Select(keeper => keeper.Id));
        _keepers = keepers;
        if (keepers.Length == 0)
        {
            _haveKeepersStayed = false;
            _dueAt = Instant.Min(_dueAt, turn.Now + RetryAfter);
            return;
        }

        GiveUpWaiting();
        var record = LocateRecord.Create(_self, _supernodes, ++_sequence, TimeToLive, _keys);
        _counters.RecordsPublished++;
        _sent = keepers.Length;
        _kept = 0;
        _isBehind = false;
        _responseDeadline = turn.Now + ResponseTimeout;
        foreach (var keeper in keepers)
            _pending.Add(keeper.Id);
        foreach (var keeper in keepers)
            turn.Send(keeper, new StoreFrame(_sequence, record));
    }

    /// <summary>Evaluates the responses. If fewer than half of the peers store the record, it is published again soon.</summary>
    private void EvaluateResponses(Instant now)
    {
        GiveUpWaiting();

        // A sixth of the record's life is left for retries. A publication that is about to begin is no renewal, and does not wait.
        if (AreKeepersSettled && _dueAt > now + Delay)
            _dueAt += TimeToLive / 3;
        if (2 * _kept >= _sent || _supernodes.Length == 0)
            return;

        if (_isBehind)
            _sequence += SequenceJump;

        _dueAt = Instant.Min(_dueAt, now + RetryAfter);
    }

    private void GiveUpWaiting()
    {
        _counters.StoresFailed += _pending.Count;
        _pending.Clear();
        _responseDeadline = Instant.Never;
    }

    /// <summary>
    /// Stops publishing, because the peer is not a leaf or has no supernode. Records stored elsewhere expire by themselves.
    /// </summary>
    private void Stop()
    {
        GiveUpWaiting();
        _dueAt = Instant.Never;
        _lookup = null;
        _haveKeepersStayed = false;
    }

    /// <summary>
    /// Returns the time until the renewal: half of the record's life, minus up to an eighth, so that leaves that joined
    /// together do not stay synchronised.
    /// </summary>
    private TimeSpan RenewalAfter() => (TimeToLive / 2) - (_random.Next(256) * (TimeToLive / 2048));
}
