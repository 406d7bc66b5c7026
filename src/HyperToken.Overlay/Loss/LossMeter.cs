using System.Net;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Loss;

/// <summary>
/// Finds out whether the network loses frames (docs/explanation/low-latency.md). A peer runs some <see cref="ProbeSeries"/> after it has
/// joined, and then one now and then while broadcasts flow. It sees too few losses to know their rate, so each probe and each answer
/// carries its sender's estimate, and both sides go on with the average.
/// </summary>
/// <param name="memory">The peer's broadcasts, or null if it only answers probes, and does not act on the result.</param>
/// <param name="random">The peer's source of randomness.</param>
internal sealed class LossMeter(MessageMemory? memory, RandomSource random) : IPeerFeature
{
    private const int FirstSeries = 5;

    /// <summary>The estimate follows about this many of the peer's latest probes.</summary>
    private const float Window = 48;

    /// <summary>A probe can get lost both ways, so these shares stand for 0.2 % and 0.1 % of all frames.</summary>
    private const float LossyFrom = 0.004f, LossyUntil = 0.002f;

    /// <summary>A higher estimate would change nothing but the time for which it lasts, which a hostile peer must not extend.</summary>
    private const float MaxEstimate = 0.05f;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(80);

    /// <summary>Keeps the probes out of the way of the broadcast that has prompted them.</summary>
    private static readonly TimeSpan AfterBroadcast = TimeSpan.FromSeconds(1);

    /// <summary>An idle peer forgets its estimate, so that a leaf does not keep its further supernodes for nothing.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(5);

    private readonly StallWatch _stalls = new();
    private ProbeSeries? _series;
    private uint _lastNumber;
    private int _seriesLeft;
    private bool _startsAfresh = true;
    private float? _estimate;
    private bool _isLossy;
    private Instant _forgetsAt = Instant.Never;
    private Instant _probesAt = Instant.Never;
    private Instant? _probedAt;

    public Instant NextDeadline => Instant.EarliestOf(
        _stalls.NextDeadline, _series?.Deadline ?? _probesAt, _forgetsAt, HasNewBroadcasts ? Instant.Zero : Instant.Never);

    private bool OnlyAnswers => memory is null;

    private bool HasNewBroadcasts => _series is null && _probesAt == Instant.Never && memory?.LastArrivalAt > (_probedAt ?? Instant.Zero);

    public void OnSignal(PeerSignal signal, Turn turn)
    {
        if (signal is JoinCompleted && !OnlyAnswers && _probedAt is null)
            _probesAt = turn.Now;

        // The role may have started, or started again, since the change.
        if (signal is RolePublished { Snapshot.IsLeaf: true } && _isLossy)
            turn.Signal(new LossChanged(IsLossy: true));
    }

    public bool OnFrame(Contact from, Frame frame, Turn turn)
    {
        var probe = (LossProbeFrame)frame;
        if (probe.IsAnswer && (from.Id != _series?.Partner.Id || probe.Number != _series.Awaited))
            return true;

        _stalls.Extend(turn.Now);
        if (!probe.IsAnswer)
            turn.Send(from, new LossProbeFrame(probe.Number, IsAnswer: true, _estimate, _stalls.WasJustLate(turn.Now)));
        if (probe.Estimate is { } theirs)
            SetEstimate(((_estimate ?? theirs) + Math.Min(theirs, MaxEstimate)) / 2, turn);
        if (!probe.IsAnswer)
            return true;

        _series!.OnAnswered(turn.Now);
        Continue(_series, isSpoilt: probe.IsLate, turn);
        return true;
    }

    public void Advance(Turn turn)
    {
        _stalls.Advance(turn.Now);
        if (_forgetsAt <= turn.Now)
        {
            SetEstimate(null, turn);
            _startsAfresh = true;
        }

        if (HasNewBroadcasts)
            _probesAt = Instant.Max(turn.Now + AfterBroadcast, _probedAt + Interval ?? Instant.Zero);

        if (_series?.Deadline <= turn.Now)
        {
            _series.OnTimedOut();
            Continue(_series, isSpoilt: false, turn);
        }
        else if (_series is null && _probesAt <= turn.Now)
        {
            _probesAt = Instant.Never;
            _seriesLeft = _startsAfresh ? FirstSeries : 1;
            _startsAfresh = false;
            BeginNextSeries(turn);
        }
    }

    /// <summary>Loopback loses nothing. A peer behind a local proxy still hears the estimates of those that dial it.</summary>
    private static bool MayProbe(Contact contact, PeerNeighbours neighbours) =>
        neighbours.AbilitiesOf(contact.Id).HasFlag(LinkAbilities.LossProbes)
        && !(neighbours.EndsOf(contact.Id)?.Remote is { } remote && IPAddress.IsLoopback(remote));

    private void BeginNextSeries(Turn turn)
    {
        _series = null;
        _probedAt = turn.Now;
        if (_seriesLeft == 0)
            return;

        _seriesLeft--;

        // Other links may be about to close, or be left over from a lookup.
        var neighbours = turn.Neighbours;
        var lasting = neighbours.IsLeaf ? neighbours.Role!.Supernodes : neighbours.Linked.Where(each => neighbours.Table.Contains(each.Id));
        Contact[] partners = [.. lasting.Where(each => MayProbe(each, neighbours))];
        if (partners is [])
            return;

        _series = new ProbeSeries(partners[random.Next(partners.Length)]);
        Send(_series, turn);
    }

    private void Continue(ProbeSeries series, bool isSpoilt, Turn turn)
    {
        if (isSpoilt || _stalls.WasJustLate(turn.Now) || !turn.Neighbours.HasLink(series.Partner.Id))
        {
            BeginNextSeries(turn);
        }
        else if (series.HasEnded)
        {
            var before = _estimate ?? 0;
            if (series.CountLost() is { } lost)
                SetEstimate(before + ((lost - (ProbeSeries.Samples * before)) / Window), turn);

            BeginNextSeries(turn);
        }
        else
        {
            Send(series, turn);
        }
    }

    private void Send(ProbeSeries series, Turn turn)
    {
        series.OnSent(++_lastNumber, turn.Now);
        _stalls.Extend(turn.Now);
        turn.Send(series.Partner, new LossProbeFrame(_lastNumber, IsAnswer: false, _estimate));
    }

    private void SetEstimate(float? estimate, Turn turn)
    {
        _estimate = estimate > MaxEstimate ? MaxEstimate : estimate;
        _forgetsAt = estimate is null ? Instant.Never : turn.Now + Lifetime;
        var isLossy = !OnlyAnswers && estimate >= (_isLossy ? LossyUntil : LossyFrom);
        if (isLossy == _isLossy)
            return;

        _isLossy = isLossy;
        turn.Neighbours.IsLossy = isLossy;
        turn.Signal(new LossChanged(isLossy));
    }
}

/// <summary>The network has begun or ceased to lose frames.</summary>
internal sealed record LossChanged(bool IsLossy) : PeerSignal;
