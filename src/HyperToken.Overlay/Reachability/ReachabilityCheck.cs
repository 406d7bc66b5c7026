using System.Net;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;
using static HyperToken.Overlay.Durations;

namespace HyperToken.Overlay.Reachability;

/// <summary>
/// Finds the address at which other peers can dial this one, as libp2p's identify and AutoNAT do (docs/explanation/nat.md). A check asks
/// neighbours, the witnesses, to dial the peer, in rounds: see <see cref="Step"/>.
/// </summary>
internal sealed class ReachabilityCheck(OwnAddress address, RandomSource random) : IPeerFeature
{
    private const int MaxWitnessesPerVantage = 7;

    /// <summary>The wait after a change. It lets the first lookups open links, so that there are witnesses to choose from.</summary>
    private static readonly TimeSpan FirstDelay = TimeSpan.FromSeconds(1);

    /// <summary>The full round begins at least this long after the check. The peer's listener may only be starting.</summary>
    private static readonly TimeSpan FullRoundDelay = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromMinutes(5);

    private readonly AddressAnnouncer _announcer = new(address);
    private Step _step;
    private DialBackRound? _round;
    private Instant _nextRoundAt = Instant.Never;
    private Instant _beganAt;
    private TimeSpan _retryAfter = FirstRetry;
    private ulong _lastRequest;

    /// <summary>The vantages and candidates that the latest check started with. A link that adds one starts another check.</summary>
    private (Vantage[] Vantages, string[] Candidates) _covered = ([], []);

    private Queue<string> _untried = [];
    private IReadOnlyList<Contact> _siteMates = [];
    private bool _isAnotherCheckDue;

    /// <summary>Whether the witnesses of a candidate have neither confirmed it in this check, nor reported a failure.</summary>
    private bool _isCandidateUndecided;

    private ReachabilityMeasured? _verdict;

    /// <summary>The number of failing neighbours that has made the peer a leaf.</summary>
    private int _failingAtVerdict;

    private enum Step
    {
        None,

        /// <summary>Two witnesses try each candidate for the peer's address, until one is confirmed.</summary>
        Candidates,

        /// <summary>
        /// One witness of each vantage tries the peer's address. That is enough if they reach it, or if nothing has changed.
        /// </summary>
        Quick,

        /// <summary>Several witnesses of each vantage try it.</summary>
        Full,
    }

    /// <summary>Whether the peer may become a leaf. Otherwise it only warns.</summary>
    public bool MayBecomeLeaf { get; set; } = true;

    /// <summary>Returns the peer's strategy, which may change between two checks.</summary>
    public Func<RoutingStrategy> CurrentStrategy { get; init; } = static () => RoutingStrategy.Kademlia;

    public Instant NextDeadline => _round?.NextDeadline ?? _nextRoundAt;

    private bool IsLeafByVerdict => _verdict is { Reachability: OwnReachability.Leaf };

    public void OnSignal(PeerSignal signal, Turn turn)
    {
        switch (signal)
        {
            case LinkOpened opened when !IsCheckComing(turn.Now) && IsNewEvidence(opened.Contact, turn.Neighbours):
            case LinkClosed when IsLeafByVerdict && _verdict!.Witnesses.Count > 0 && HaveWitnessesGone(turn.Neighbours):
                CheckSoon(turn.Now);
                break;
            case DialBackReceived received:
                _round?.OnNonce(received);
                break;
            case MachineChanged changed when address.Follow(changed.Machine):
                _announcer.OnLocalAddressLost(turn);
                StartOver(turn.Now);
                break;
            case SelfChanged { Self: var self }:
                _announcer.OnRecordChanged(self, turn);

                // A leaf that has lost all supernodes is a server again. The witnesses of the old verdict may be gone too.
                if (self.Mode == ContactMode.Server && IsLeafByVerdict && turn.Neighbours.IsLeaf)
                    StartOver(turn.Now);
                break;
        }
    }

    public bool OnFrame(Contact from, Frame frame, Turn turn)
    {
        _round?.OnResult(from, (DialBackResultFrame)frame);
        Advance(turn);
        return true;
    }

    public void Advance(Turn turn)
    {
        if (_round is null && turn.Now >= _nextRoundAt)
            BeginRound(turn);

        // A round ends at once if none of its witnesses can answer.
        while (_round is { } round && round.HasEnded(turn.Now))
        {
            _round = null;
            EndRound(round, turn);
        }
    }

    private bool IsCheckComing(Instant now) => _step == Step.None ? _nextRoundAt <= now + FirstDelay : _isAnotherCheckDue;

    private bool IsNewEvidence(Contact linked, PeerNeighbours neighbours)
    {
        if (Neighbour.Of(linked, neighbours, address) is not { } neighbour)
            return false;

        return !_covered.Vantages.Contains(neighbour.Vantage)
            || (IsLeafByVerdict && neighbour.HasDialled)
            || (address.IsProvisional && address.CanConfirm(neighbour, address.Current))
            || (address.IsDisputedBy(neighbour) && HasNewCandidates());

        bool HasNewCandidates() => address.Candidates(Neighbour.AllOf(neighbours, address)).Except(_covered.Candidates).Any();
    }

    private bool HaveWitnessesGone(PeerNeighbours neighbours) => !_verdict!.Witnesses.Any(witness => neighbours.HasLink(witness.Id));

    private void CheckSoon(Instant now)
    {
        if (_step == Step.None)
            _nextRoundAt = Instant.Min(_nextRoundAt, now + FirstDelay);
        else
            _isAnotherCheckDue = true;
    }

    private void StartOver(Instant now)
    {
        _step = Step.None;
        _round = null;
        _verdict = null;
        _covered = ([], []);
        _nextRoundAt = now + FirstDelay;
    }

    private void BeginRound(Turn turn)
    {
        var neighbours = Neighbour.AllOf(turn.Neighbours, address);
        random.Shuffle(neighbours.AsSpan());
        if (_step == Step.None)
            BeginCheck(neighbours, turn);

        var linkedByVantage = neighbours.Where(neighbour => neighbour.IsLinked).GroupBy(neighbour => neighbour.Vantage);
        if (_step == Step.Candidates && _untried.TryDequeue(out var candidate))
        {
            var confirmers = neighbours.Where(each => address.CanConfirm(each, candidate)).DistinctBy(each => each.Ends!.Remote);
            Ask(candidate, needsNonce: true, confirmers.Take(OwnAddress.ConfirmationsNeeded), siteMates: [], turn);
        }
        else if (_step != Step.Full)
        {
            _step = Step.Quick;
            var witnesses = linkedByVantage.SelectMany(group => group.Take(1));
            Ask(address.Current, address.IsLearned, witnesses, siteMates: [], turn);
        }
        else
        {
            Neighbour[] witnesses = [.. linkedByVantage.SelectMany(group => group.Take(MaxWitnessesPerVantage))];
            var mates = _siteMates.ExceptBy(witnesses.Select(witness => witness.Contact.Id), mate => mate.Id);
            Ask(address.Current, address.IsLearned, witnesses, mates.Where(mate => mate.Id != turn.Neighbours.Table.Self), turn);
        }
    }

    private void BeginCheck(Neighbour[] neighbours, Turn turn)
    {
        address.DropIfOutvoted(neighbours);
        _announcer.Announce(turn);
        _covered = ([.. neighbours.Where(each => each.IsLinked).Select(each => each.Vantage).Distinct()], address.Candidates(neighbours));
        _untried = new Queue<string>(_covered.Candidates);
        _step = Step.Candidates;
        _beganAt = turn.Now;
        _isAnotherCheckDue = false;
        _isCandidateUndecided = false;
    }

    private void Ask(string dialled, bool needsNonce, IEnumerable<Neighbour> witnesses, IEnumerable<Contact> siteMates, Turn turn)
    {
        var request = new DialBackFrame(++_lastRequest, dialled, needsNonce ? random.NextBits() | 1 : 0);
        _round = new DialBackRound(request, [.. witnesses], [.. siteMates], turn);
        if (_verdict is null && _round.Witnesses.Count > 0 && StrategyPlans.HasRoles(CurrentStrategy()))
            turn.Signal(new ReachabilityInDoubt());
    }

    private void EndRound(DialBackRound round, Turn turn)
    {
        if (round.Confirmers.Any())
        {
            address.Confirm(round.Request.Address, round.Confirmers.Select(witness => witness.Ends?.Remote).OfType<IPAddress>());
            _announcer.Announce(turn);
            _untried.Clear();
        }
        else if (_step == Step.Candidates && round.IsUndecided)
        {
            _isCandidateUndecided = true;
        }

        if (_step == Step.Candidates)
            BeginRound(turn);
        else
            Judge(round, turn);
    }

    private void Judge(DialBackRound round, Turn turn)
    {
        var neighbours = Neighbour.AllOf(turn.Neighbours, address);
        var hasRoles = StrategyPlans.HasRoles(CurrentStrategy());
        var tally = new Tally(neighbours, round, hasRoles);

        // With roles, the peers of a site that this peer does not know yet are leaves, which do not count.
        var namedMates = hasRoles ? [] : round.NamedSiteMates;

        // A witness names the mates only if they outnumber the servers outside, so the old figure is outdated then.
        if (IsLeafByVerdict && round.SiteMates is [])
            tally.AssumeFailing(_failingAtVerdict);

        var verdict = tally.Verdict(MayBecomeLeaf);

        // That nobody can dial the listener's address says nothing about the candidate, which may work.
        if (verdict == OwnReachability.Leaf && _isCandidateUndecided && !IsLeafByVerdict)
            verdict = null;

        var isAsExpected = verdict == OwnReachability.Dialable || (verdict is not null && verdict == _verdict?.Reachability);
        if (_step == Step.Quick && round.Witnesses.Count > 0 && (!isAsExpected || (IsLeafByVerdict && namedMates.Count > 0)))
        {
            _step = Step.Full;
            _siteMates = namedMates;
            _nextRoundAt = Instant.Max(turn.Now, _beganAt + FullRoundDelay);
            return;
        }

        if (verdict is OwnReachability.Leaf or OwnReachability.UndialableServer && address.IsLearned)
        {
            address.Drop();
            _announcer.Announce(turn);
        }

        _failingAtVerdict = verdict == OwnReachability.Leaf ? tally.Failing : _failingAtVerdict;
        EndCheck(verdict ?? VerdictWithoutAnswers(neighbours), tally.PossibleSupernodes, hasNeighbours: neighbours.Length > 0, turn);
    }

    /// <summary>
    /// Silence changes nothing, unless nobody is left who could revoke the verdict, or the peer has no address to begin with.
    /// </summary>
    private OwnReachability? VerdictWithoutAnswers(Neighbour[] neighbours) =>
        neighbours is [] ? null
        : IsLeafByVerdict ? (neighbours.Any(neighbour => neighbour.IsLinked) ? null : OwnReachability.Dialable)
        : address.IsUnknown ? OwnReachability.UndialableServer
        : null;

    private void EndCheck(OwnReachability? verdict, IReadOnlyList<Contact> witnesses, bool hasNeighbours, Turn turn)
    {
        var isDialable = verdict == OwnReachability.Dialable;
        var pause = _isAnotherCheckDue ? FirstDelay : isDialable ? MaxInterval : _retryAfter;
        _nextRoundAt = hasNeighbours || _isAnotherCheckDue ? turn.Now + pause : Instant.Never;

        // A check without neighbours has asked nobody, and so is no reason to ask less often.
        if (isDialable || !hasNeighbours)
            _retryAfter = FirstRetry;
        else if (!_isAnotherCheckDue)
            _retryAfter = Shorter(2 * _retryAfter, MaxInterval);

        _step = Step.None;
        _siteMates = [];
        _covered = hasNeighbours ? _covered : ([], []);
        if (verdict is { } reachability)
        {
            _verdict = new ReachabilityMeasured(reachability, witnesses);
            turn.Signal(_verdict);
        }
    }
}
