using HyperToken.Overlay;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Measures;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Results;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Claims;

/// <summary>
/// Tracks the claims of a simulation and their outcomes. Workers may write concurrently, because each claim has one request at a time and
/// each peer has its own entry for the notification of a contradiction.
/// </summary>
internal sealed class ClaimLog
{
    /// <summary>The maximum number of authors. Keepers accept a limited number of claims from each.</summary>
    private const int Authors = 1_000;

    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(30);
    private readonly KeyPair[] _authors;
    private readonly SimulationOptions _options;
    private readonly Dictionary<PeerId, int> _numbers = [];
    private readonly Instant[] _askedAt;
    private readonly ClaimState[] _states;
    private readonly int[] _findMicros;
    private readonly int[] _peersQueried;
    private readonly bool[] _isPending;
    private readonly Instant[] _contradictedAt;
    private readonly Instant[][] _notifiedAt;

    /// <summary>
    /// The contradicting claims: second claims for the same keys, by other authors. An entry is null if no keeper accepted the claim.
    /// </summary>
    private readonly Claim?[] _contradictions;

    public ClaimLog(SimulationOptions options)
    {
        _options = options;
        _authors = [.. Enumerable.Range(0, Math.Min(Authors, options.Claims + 1)).Select(_ => KeyPair.Generate())];
        for (var i = 0; i < options.Claims; i++)
            _numbers.Add(KeyOf(options, i), i);

        _askedAt = new Instant[options.Claims];
        _states = new ClaimState[options.Claims];
        _findMicros = new int[options.Claims];
        _peersQueried = new int[options.Claims];
        _isPending = new bool[options.Claims];
        _contradictedAt = new Instant[options.SecondClaims];
        _contradictions = new Claim?[options.SecondClaims];
        _notifiedAt = new Instant[options.SecondClaims][];
        for (var i = 0; i < _notifiedAt.Length; i++)
        {
            _notifiedAt[i] = new Instant[options.Peers];
            Array.Fill(_notifiedAt[i], Instant.Never);
        }
    }

    /// <summary>The number of claims, contradictions and searches that have begun and not ended.</summary>
    public int PendingRequests => _isPending.Count(isPending => isPending);

    /// <summary>The end of the partition during the claim phase, or zero. The broadcast phase has its own partition later.</summary>
    public Instant HealedAt { get; set; }

    /// <summary>The keys of the claims that were made, and that the latest search did not find.</summary>
    public IEnumerable<PeerId> LostKeys => _numbers.Keys.Where(key => _states[_numbers[key]] == ClaimState.Lost);

    public static PeerId KeyOf(SimulationOptions options, int number) =>
        PeerId.Derive(options.Seed ^ StatelessRandom.Salt("claims"), (ulong)number);

    /// <summary>Creates the claim with the given number, or a claim that contradicts it, and records that a peer is making it.</summary>
    public Claim BeginClaim(int number, bool isContradiction, Instant now)
    {
        var author = _authors[(number + (isContradiction ? 1 : 0)) % _authors.Length];
        var claim = Claim.Sign(author, KeyOf(_options, number), [], DateTimeOffset.UnixEpoch + (now - Instant.Zero) + Lifetime);
        if (isContradiction)
        {
            _contradictions[number] = claim;
            _contradictedAt[number] = now;
        }
        else
            _states[number] = ClaimState.Making;

        _isPending[number] = true;
        return claim;
    }

    /// <summary>Records that a peer starts searching for a claim, and returns the claim's key.</summary>
    public PeerId BeginSearch(int number, Instant now)
    {
        if (_states[number] is ClaimState.Made or ClaimState.Found or ClaimState.Lost)
            _states[number] = ClaimState.Finding;

        _isPending[number] = true;
        _askedAt[number] = now;
        return KeyOf(_options, number);
    }

    /// <summary>Records the end of a request.</summary>
    public void Completed(ClaimResult result, Instant now)
    {
        var number = _numbers[result.Key];
        _isPending[number] = false;
        _peersQueried[number] = Math.Max(_peersQueried[number], result.PeersQueried);

        // Both claims for a key have the same number, so a contradiction that no keeper accepted is recognized by its claim object.
        if (result is { Keepers: 0, Claims: [var refused] } && ReferenceEquals(refused, _contradictions.ElementAtOrDefault(number)))
        {
            _contradictions[number] = null;
        }
        else if (_states[number] == ClaimState.Making)
        {
            _states[number] = result.Keepers > 0 ? ClaimState.Made : ClaimState.Refused;
        }
        else if (_states[number] == ClaimState.Finding)
        {
            _states[number] = result.Claims.Count > 0 ? ClaimState.Found : ClaimState.Lost;
            _findMicros[number] = (int)(now - _askedAt[number]).TotalMicroseconds;
        }
    }

    /// <summary>Records that the searches are over. Claims that have not been found count as lost.</summary>
    public void EndSearches()
    {
        for (var number = 0; number < _states.Length; number++)
        {
            if (_states[number] is ClaimState.Made or ClaimState.Finding)
                _states[number] = ClaimState.Lost;
        }
    }

    public void OnContradictionNotified(in PeerId key, int peer, Instant now)
    {
        if (_numbers[key] is var number && number < _notifiedAt.Length)
            _notifiedAt[number][peer] = Instant.Min(_notifiedAt[number][peer], now);
    }

    /// <summary>Whether every live, honest peer was notified of all contradictions.</summary>
    public bool AreAllNotified(SimulationWorld world) => Array.TrueForAll(
        _notifiedAt,
        notificationTimes => world.Alive.All(peer => IsHostile(world, peer.Index) || notificationTimes[peer.Index] != Instant.Never));

    /// <summary>
    /// Whether a peer has yet to be notified of a contradiction. A contradiction counts only if both claims found a keeper.
    /// </summary>
    public bool AwaitsNotification(int peer) => Enumerable.Range(0, _notifiedAt.Length)
        .Any(number =>
            _contradictions[number] is not null && _states[number] != ClaimState.Refused && _notifiedAt[number][peer] == Instant.Never);

    public ClaimFigures Figures(SimulationWorld world)
    {
        var made = _states.Count(state => state is ClaimState.Made or ClaimState.Finding or ClaimState.Found or ClaimState.Lost);
        var found = _states.Count(state => state == ClaimState.Found);
        var lost = _states.Count(state => state == ClaimState.Lost);
        var honest = world.Alive.Where(peer => !IsHostile(world, peer.Index)).ToArray();
        var notificationTimes = new List<int>();
        for (var i = 0; i < _notifiedAt.Length; i++)
        {
            var since = _contradictedAt[i] > HealedAt ? _contradictedAt[i] : HealedAt;
            notificationTimes.AddRange(honest.Where(peer => _notifiedAt[i][peer.Index] != Instant.Never).Select(peer =>
                (int)Math.Max(0, (_notifiedAt[i][peer.Index] - since).TotalMicroseconds)));
        }

        notificationTimes.Sort();
        List<int> finds = [.. _findMicros.Where(micros => micros > 0).Order()];
        return new ClaimFigures(
            made,
            lost,
            found + lost == 0 ? 0 : (double)found / (found + lost),
            (double)honest.Sum(peer => peer.Local!.Peer.Features.ClaimKeysKept) / _options.Claims,
            _peersQueried.Max(),
            DeliveryStatistics.Percentiles(finds),
            _notifiedAt.Length == 0 ? null : (double)notificationTimes.Count / _notifiedAt.Length / honest.Length,
            DeliveryStatistics.Percentiles(notificationTimes));
    }

    private static bool IsHostile(SimulationWorld world, int peer) => world.HostileKeepers?.Contains(peer) == true;

    private enum ClaimState : byte
    {
        New,
        Making,
        Refused,
        Made,
        Finding,
        Found,
        Lost,
    }
}
