using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using static HyperToken.Overlay.Durations;

namespace HyperToken.Overlay.Reachability;

/// <summary>
/// Finds out whether other peers can dial this one, as libp2p's AutoNAT does (docs/explanation/nat.md). The peer asks one neighbour, a
/// witness, to dial it. Only if that fails does it ask several. It cannot be dialled if most of them say so, and none has reached it.
/// </summary>
internal sealed class ReachabilityCheck(string address, RandomSource random) : IPeerFeature
{
    private const int MaxWitnesses = 7;

    /// <summary>The wait after joining. It lets the first lookups open links, so that there are witnesses to choose from.</summary>
    private static readonly TimeSpan FirstDelay = TimeSpan.FromSeconds(1);

    /// <summary>The wait after the single witness has failed. The peer's listener may only be starting.</summary>
    private static readonly TimeSpan ConfirmationDelay = TimeSpan.FromSeconds(3);

    /// <summary>Longer than a witness waits for a connection.</summary>
    private static readonly TimeSpan RoundTimeout = TimeSpan.FromSeconds(8);

    private static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromMinutes(5);

    private readonly Vantage _vantage = new(address);
    private Round? _round;
    private ulong _lastRequest;
    private TimeSpan _retryAfter = FirstRetry;
    private bool _isConfirmationDue;

    /// <summary>The witnesses of the verdict that the peer cannot be dialled. Null without that verdict.</summary>
    private Contact[]? _failedWitnesses;

    /// <summary>The rank of the latest witnesses; see <see cref="Vantage.RankOf"/>.</summary>
    private int _rank = Vantage.Useless;

    /// <summary>Whether the peer may become a leaf. Otherwise it only warns.</summary>
    public bool MayBecomeLeaf { get; set; } = true;

    public Instant NextDeadline { get; private set; } = Instant.Never;

    public void OnSignal(PeerSignal signal, Turn turn)
    {
        switch (signal)
        {
            case LinkOpened { Contact: var contact } when _rank < Vantage.Best && _vantage.RankOf(contact) > _rank:
                CheckSoon(turn.Now);
                break;

            // A leaf that has lost all supernodes is a server again. The witnesses of the old verdict may be gone too.
            case SelfChanged { Self.Mode: ContactMode.Server } when _failedWitnesses is not null && turn.Neighbours.IsLeaf:
                _failedWitnesses = null;
                _rank = Vantage.Useless;
                CheckSoon(turn.Now);
                break;
        }
    }

    public bool OnFrame(Contact from, Frame frame, Turn turn)
    {
        var result = (DialBackResultFrame)frame;
        if (_round is not { } round || result.Request != _lastRequest || !round.Awaited.Remove(from.Id))
            return true;

        if (result.Outcome == DialBackOutcome.Unreachable)
            round.Failed.Add(from);

        if (result.Outcome == DialBackOutcome.Reached)
            OnReached(turn);
        else if (round.Awaited.Count == 0)
            OnNotReached(round, turn);

        return true;
    }

    public void Advance(Turn turn)
    {
        if (turn.Now < NextDeadline)
            return;

        if (_round is { } round)
            OnNotReached(round, turn);
        else
            BeginRound(turn);
    }

    private void CheckSoon(Instant now)
    {
        if (_round is null && !_isConfirmationDue)
            NextDeadline = Instant.Min(NextDeadline, now + FirstDelay);
    }

    private void BeginRound(Turn turn)
    {
        // Only a witness as far away as those of the verdict can revoke it.
        var (rank, candidates) = _vantage.BestOf(turn.Neighbours.Linked);
        if (rank == Vantage.Useless || (_failedWitnesses is not null && rank < _rank))
        {
            _rank = _failedWitnesses is null ? Vantage.Useless : _rank;
            _isConfirmationDue = false;
            NextDeadline = _failedWitnesses is null ? Instant.Never : turn.Now + MaxInterval;
            return;
        }

        // Earlier releases cannot answer, but count among those asked. Otherwise a few liars among them would be the majority.
        random.Shuffle(candidates.AsSpan());
        var sample = _isConfirmationDue ? candidates.Take(MaxWitnesses).ToArray() : [.. candidates.Where(CanAnswer).Take(1)];
        _rank = rank;
        _round = new Round(sample.Length, [.. sample.Where(CanAnswer).Select(witness => witness.Id)]);
        NextDeadline = turn.Now + RoundTimeout;
        var request = new DialBackFrame(++_lastRequest, address);
        foreach (var witness in sample.Where(CanAnswer))
            turn.Send(witness, request);

        bool CanAnswer(Contact contact) => turn.Neighbours.AbilitiesOf(contact.Id).HasFlag(LinkAbilities.DialBack);
    }

    private void OnReached(Turn turn)
    {
        _failedWitnesses = null;
        _retryAfter = FirstRetry;
        EndRound(turn.Now + MaxInterval);
        turn.Signal(new ReachabilityMeasured(OwnReachability.Dialable, Witnesses: []));
    }

    private void OnNotReached(Round round, Turn turn)
    {
        if (_failedWitnesses is null && !_isConfirmationDue)
        {
            EndRound(turn.Now + ConfirmationDelay);
            _isConfirmationDue = true;
            return;
        }

        if (2 * round.Failed.Count > round.Asked)
            _failedWitnesses = [.. round.Failed];

        EndRound(turn.Now + _retryAfter);
        _retryAfter = Shorter(2 * _retryAfter, MaxInterval);
        if (_failedWitnesses is { } witnesses)
            turn.Signal(new ReachabilityMeasured(MayBecomeLeaf ? OwnReachability.Leaf : OwnReachability.UndialableServer, witnesses));
    }

    private void EndRound(Instant next)
    {
        _round = null;
        _isConfirmationDue = false;
        NextDeadline = next;
    }

    private sealed record Round(int Asked, HashSet<PeerId> Awaited)
    {
        public List<Contact> Failed { get; } = [];
    }
}
