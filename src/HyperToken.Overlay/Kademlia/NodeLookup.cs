using System.Diagnostics.CodeAnalysis;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Kademlia;

/// <summary>
/// An iterative node lookup (Maymounkov and Mazières 2002, section 2.3). It keeps α queries in flight, sends another when one
/// times out, and replaces failed contacts by the next closest. It ends only when the closest live contacts it knows have all
/// answered, so an unverified contact cannot stop it early. Only a lookup that reads claims may leave the last silent contacts out.
/// </summary>
/// <remarks>Against hostile peers it also follows several paths to their end; see <see cref="LookupPaths"/>.</remarks>
internal sealed class NodeLookup
{
    private readonly PeerId _self;
    private readonly KademliaSettings _settings;
    private readonly int _width;
    private readonly int _alpha;
    private readonly CandidateList _candidates;
    private readonly int _maxCandidates;
    private LookupPaths _paths;
    private int _inFlight;
    private int _retriedQueries;
    private TimeSpan? _longestResponse;
    private Instant? _firstResponseAt;
    private Instant _lateResponseAt = Instant.Never;

    /// <summary>Prepares a lookup. <see cref="TryNext"/> returns the contacts to query.</summary>
    /// <param name="self">The searching peer. It never becomes a candidate.</param>
    /// <param name="target">The id to search for.</param>
    /// <param name="width">
    /// The number of closest contacts that must answer, at least 1. A full lookup uses k, a bucket refresh fewer.
    /// </param>
    /// <param name="alpha">The number of queries in flight, at least 1.</param>
    /// <param name="settings">Time-outs and limits.</param>
    /// <param name="seeds">The contacts to query first.</param>
    public NodeLookup(PeerId self, PeerId target, int width, int alpha, KademliaSettings settings, IReadOnlyList<Contact> seeds)
        : this(self, target, width, alpha, settings, seeds, beginsAtLeaves: false)
    {
    }

    /// <summary>Prepares a lookup that may query the leaves among its seeds, which respond with their supernodes.</summary>
    internal NodeLookup(
        PeerId self, PeerId target, int width, int alpha, KademliaSettings settings, IReadOnlyList<Contact> seeds, bool beginsAtLeaves)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(width, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(alpha, 1);
        ArgumentNullException.ThrowIfNull(settings);
        ArgumentNullException.ThrowIfNull(seeds);
        _self = self;
        _width = width;
        _alpha = alpha;
        _settings = settings;
        _candidates = new CandidateList(target, capacity: seeds.Count + (2 * settings.ResponseSizeFor(width)));
        _maxCandidates = width < settings.K ? settings.MaxNarrowCandidates : settings.MaxCandidates;
        foreach (var seed in seeds)
            AddCandidate(seed, depth: 0, mayBeLeaf: beginsAtLeaves);

        var paths = width < settings.K ? settings.NarrowPaths : settings.Paths;
        _paths = new LookupPaths(_candidates, paths, isNewcomer: target == self && _candidates.Count < width);
    }

    /// <summary>The id to search for.</summary>
    public PeerId Target => _candidates.Target;

    /// <summary>
    /// The timing of a lookup that a caller waits for. Without it, the lookup has at most α queries in flight, retries none, and takes its
    /// time-outs from the settings.
    /// </summary>
    internal LookupTiming? Timing { get; set; }

    /// <summary>The number of queries sent.</summary>
    public int Queries { get; private set; }

    /// <summary>The number of contacts that failed.</summary>
    public int Failures { get; private set; }

    /// <summary>
    /// Whether the closest contacts and those on the lookup's paths have all answered, or the query limit is reached and no query is in
    /// flight. A lookup that only reads claims does not wait for the last contacts that have timed out.
    /// </summary>
    public bool IsComplete => (IsAtQueryLimit && _inFlight == 0)
        || FirstPending(static _ => true) < 0
        || (Timing is { WaitsForAll: false } && HasEnoughResponses());

    /// <summary>The timed-out contacts that the lookup does not wait for, if it does not need all responses.</summary>
    internal IEnumerable<Contact> Stragglers => Timing is { WaitsForAll: false } ? _candidates.ContactsIn(CandidateState.Late) : [];

    /// <summary>Whether a contact has failed, or its response is overdue.</summary>
    internal bool HasSilentContacts => Failures > 0 || _candidates.ContactsIn(CandidateState.Late).Any();

    /// <summary>The earliest time-out of a query, at which <see cref="Advance(Instant, ICollection{Contact})"/> has to be called.</summary>
    public Instant NextDeadline => EarliestDeadline();

    /// <summary>
    /// The number of contacts remembered. It is bounded by <see cref="KademliaSettings.MaxCandidates"/> contacts still to query, or by
    /// <see cref="KademliaSettings.MaxNarrowCandidates"/> in a lookup of fewer than k contacts, plus those already queried.
    /// </summary>
    internal int CandidateCount => _candidates.Count;

    private int Spares => Timing?.Spares ?? 0;

    private bool IsAtQueryLimit => Queries >= _settings.MaxQueries;

    /// <summary>
    /// Takes the next contact to query, and counts its query as sent. Returns false if the limit of queries in flight (normally α) or of
    /// all queries is reached, or if all of the closest contacts have been queried.
    /// </summary>
    public bool TryNext(Instant now, [NotNullWhen(true)] out Contact? contact)
    {
        contact = null;
        if (IsAtQueryLimit || (Timing is null && _inFlight >= _alpha))
            return false;

        var index = NextToQuery();
        if (index < 0 || _inFlight >= LimitFor(_candidates[index].Contact))
            return false;

        ref var candidate = ref _candidates[index];
        candidate.State = CandidateState.InFlight;
        candidate.QueriedAt = now;
        _inFlight++;
        Queries++;
        contact = candidate.Contact;
        return true;
    }

    /// <summary>Records a contact's response. Unsolicited and repeated responses are ignored.</summary>
    /// <param name="from">The contact that answered.</param>
    /// <param name="contacts">The contacts in the response. Any beyond the requested number are ignored.</param>
    /// <param name="now">The current time.</param>
    /// <returns>The round-trip time, or null if no response was expected.</returns>
    public TimeSpan? Answered(in PeerId from, IReadOnlyList<Contact> contacts, Instant now)
    {
        ArgumentNullException.ThrowIfNull(contacts);
        var index = _candidates.IndexOf(from);
        if (index < 0 || !MayRespond(_candidates[index]))
            return null;

        var candidate = _candidates[index];
        SetState(index, CandidateState.Answered);
        var time = now - candidate.QueriedAt;
        _longestResponse = time < _longestResponse ? _longestResponse : time;
        _firstResponseAt ??= now;
        if (candidate.State == CandidateState.Late)
            _lateResponseAt = now;

        var accepted = (contacts as Contact[] ?? [.. contacts]).AsSpan(0, Math.Min(contacts.Count, _settings.ResponseSizeFor(_width)));

        // NextAfter runs before AddCandidate for speed: it reads all contacts in a short loop, where their cache misses overlap.
        var nextOnPath = _paths.NextAfter(from, accepted);
        foreach (var contact in accepted)
            AddCandidate(contact, Math.Min(candidate.Depth + 1, byte.MaxValue));

        _paths.Follow(nextOnPath);
        return time;
    }

    /// <summary>Records that a queried contact cannot be reached. Contacts without a pending query are ignored.</summary>
    /// <returns>Whether a query to the contact was pending.</returns>
    public bool Failed(in PeerId id)
    {
        var index = _candidates.IndexOf(id);
        if (index < 0 || _candidates[index].State is not (CandidateState.InFlight or CandidateState.Late))
            return false;

        SetState(index, CandidateState.Failed);
        Failures++;
        return true;
    }

    /// <summary>Goes on without the contact that <see cref="TryNext"/> has just returned, and takes its query back.</summary>
    internal void Skip(in PeerId id)
    {
        SetState(_candidates.IndexOf(id), CandidateState.Failed);
        Queries--;
    }

    /// <summary>Applies every time-out that is due.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="givenUp">Receives the contacts that did not answer at all.</param>
    public void Advance(Instant now, ICollection<Contact> givenUp)
    {
        ArgumentNullException.ThrowIfNull(givenUp);
        Advance(now, givenUp, toRetry: []);
    }

    /// <summary>Applies every time-out that is due.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="givenUp">Receives the contacts that did not answer at all.</param>
    /// <param name="toRetry">Receives the contacts to send the query to once more. This happens only with a <see cref="Timing"/>.</param>
    internal void Advance(Instant now, ICollection<Contact> givenUp, ICollection<Contact> toRetry)
    {
        for (var i = 0; i < _candidates.Count; i++)
        {
            ref var candidate = ref _candidates[i];
            if (candidate.State == CandidateState.InFlight && DeadlineOf(candidate) <= now)
            {
                SetState(i, CandidateState.Late);
                candidate.LateSince = now;
            }

            if (IsRetryDue(candidate))
            {
                candidate.WasRetried = true;
                candidate.LateSince = now;
                _retriedQueries++;
                Queries++;
                toRetry.Add(candidate.Contact);
            }

            if (candidate.State == CandidateState.Late && DeadlineOf(candidate) <= now)
            {
                SetState(i, CandidateState.Failed);
                Failures++;
                givenUp.Add(candidate.Contact);
            }
        }
    }

    /// <summary>The contacts found so far. Once <see cref="IsComplete"/> is true, this is the final result.</summary>
    public LookupResult Result()
    {
        var closest = new List<Contact>(_width);
        var rounds = 0;
        foreach (ref readonly var candidate in _candidates.All)
        {
            if (candidate.State != CandidateState.Answered || closest.Count == _width)
                continue;

            closest.Add(candidate.Contact);
            rounds = Math.Max(rounds, candidate.Depth + 1);
        }

        var isExhausted = IsAtQueryLimit && FirstPending(static _ => true) >= 0;
        return new LookupResult(Target, closest, Queries, rounds, Failures, isExhausted)
        {
            RetriedQueries = _retriedQueries,
            HasLateAnswers = _lateResponseAt != Instant.Never,
            Unanswered = Timing is not null && closest.Count < _width
                ? [.. _candidates.ContactsIn(CandidateState.Failed), .. _candidates.ContactsIn(CandidateState.Late)]
                : [],
        };
    }

    /// <summary>
    /// Returns the closest candidate that has not answered and is in a wanted state, among the first <see cref="_width"/> live ones
    /// and then among those on a path. Returns -1 if there is none.
    /// </summary>
    private int FirstPending(Func<CandidateState, bool> wanted, bool skipsLate = false, int spares = 0)
    {
        // With LookupTiming.Spares, a contact that has not answered is weighted by the probability that it is alive: width ÷ (width +
        // spares). A contact that has answered weighs 1. Both weights are multiplied by width + spares, to keep them integers.
        var liveWeight = 0;
        var answeredWeight = _width + spares;
        var pendingWeight = _width;
        for (var i = 0; i < _candidates.Count && liveWeight < _width * answeredWeight; i++)
        {
            var state = _candidates[i].State;
            if (state == CandidateState.Failed || (skipsLate && state == CandidateState.Late))
                continue;

            liveWeight += state == CandidateState.Answered ? answeredWeight : pendingWeight;
            if (state != CandidateState.Answered && wanted(state))
                return i;
        }

        return _paths.FirstPending(wanted);
    }

    /// <summary>Whether enough of the closest contacts have answered, and all pending candidates have timed out.</summary>
    private bool HasEnoughResponses()
    {
        if (FirstPending(static state => state != CandidateState.Late) >= 0)
            return false;

        var live = 0;
        var answered = 0;
        for (var i = 0; i < _candidates.Count && live < _width; i++)
        {
            if (_candidates[i].State != CandidateState.Failed)
                live++;

            if (_candidates[i].State == CandidateState.Answered)
                answered++;
        }

        return LookupTiming.HasQuorum(answered, _width);
    }

    /// <summary>
    /// Returns the next candidate to query, or -1. A lookup with a <see cref="Timing"/> prefers its paths, because it has to wait for them
    /// anyway.
    /// </summary>
    private int NextToQuery()
    {
        // The first α queries still go to the closest contacts. Each starts another path that hostile peers would have to capture.
        if (Timing is not null
            && Queries >= _settings.Alpha
            && _inFlight < _alpha
            && _paths.FirstPending(IsUnqueried) is >= 0 and var onPath)
            return onPath;

        // While a contact is silent, query the next closest as well, as a replacement in case the silent contact fails.
        return FirstPending(IsUnqueried, skipsLate: Timing is { ReplacesSilent: true }, Spares);

        static bool IsUnqueried(CandidateState state) => state == CandidateState.Unqueried;
    }

    /// <summary>
    /// Whether to retry the query to a silent contact. Retries help against lost frames but not against dead contacts. So the lookup
    /// retries a few queries, and the rest only after a late response has arrived.
    /// </summary>
    private bool IsRetryDue(in LookupCandidate candidate) =>
        candidate is { State: CandidateState.Late, WasRetried: false } && Timing is not null && !IsAtQueryLimit
        && (Timing.RetriesAll || _retriedQueries < LookupTiming.TrialRetries || _lateResponseAt != Instant.Never);

    /// <summary>The time-outs of a <see cref="Timing"/> are short, so a contact that has missed them may only have a full line.</summary>
    private bool MayRespond(in LookupCandidate candidate) =>
        candidate.State is CandidateState.InFlight or CandidateState.Late
        || (candidate.State == CandidateState.Failed && Timing is { ReplacesSilent: true });

    private void SetState(int index, CandidateState state)
    {
        if (_candidates[index].State == CandidateState.InFlight)
            _inFlight--;

        _candidates[index].State = state;
    }

    /// <summary>Returns the earliest time-out. A retry that is still to be sent became due when a late response arrived.</summary>
    private Instant EarliestDeadline()
    {
        var earliest = Instant.Never;
        foreach (ref readonly var candidate in _candidates.All)
        {
            if (candidate.State is CandidateState.InFlight or CandidateState.Late)
                earliest = Instant.Min(earliest, IsRetryDue(candidate) ? _lateResponseAt : DeadlineOf(candidate));
        }

        return earliest;
    }

    /// <summary>
    /// Returns the time at which a queried contact counts as late or, if it is late, as failed. With a <see cref="Timing"/>, the second
    /// time-out starts at the retry, so that a pause of this process does not fail all contacts at once.
    /// </summary>
    private Instant DeadlineOf(in LookupCandidate candidate)
    {
        var isLate = candidate.State == CandidateState.Late;
        if (Timing is null)
            return candidate.QueriedAt + (isLate ? _settings.QueryGiveUp : _settings.QueryTimeout);

        var giveUp = _longestResponse is null ? Timing.FailAfterWithoutResponse(Queries, _settings) : Timing.FailAfter;
        var deadline = isLate
            ? candidate.LateSince + LookupTiming.ExtendTimeout(giveUp - Timing.RetryAfter, _longestResponse ?? TimeSpan.Zero)
            : candidate.QueriedAt + LookupTiming.ExtendTimeout(Timing.RetryAfter, _longestResponse ?? TimeSpan.Zero);

        // The first response shortens the other time-outs, but must not move a deadline into the past.
        return _firstResponseAt is { } answeredAt && deadline < answeredAt ? answeredAt : deadline;
    }

    /// <summary>
    /// Returns the limit of queries in flight that applies to this contact. α bounds the queries that may turn out to be unnecessary. Once
    /// the lookup has converged, all of the closest contacts have to respond (Maymounkov and Mazières 2002, section 2.3), as do those
    /// within <see cref="LookupTiming.Radius"/>. Delaying these queries would save nothing.
    /// </summary>
    private int LimitFor(Contact contact) =>
        Timing is not null && (HasConverged() || Target.DistanceTo(contact.Id).Prefix < Timing.Radius)
            ? Math.Max(_alpha, _settings.K + Spares)
            : _alpha;

    /// <summary>Whether the closest contact that has not timed out or failed has responded, and so knows no closer contact.</summary>
    private bool HasConverged()
    {
        foreach (ref readonly var candidate in _candidates.All)
        {
            if (candidate.State is not (CandidateState.Failed or CandidateState.Late))
                return candidate.State == CandidateState.Answered;
        }

        return false;
    }

    /// <summary>
    /// Adds a candidate. Queried contacts do not count towards the limit, because the query limit already bounds them. Evicting them could
    /// cause a second query, or lose live contacts that are farther than many dead ones.
    /// </summary>
    private void AddCandidate(Contact contact, int depth, bool mayBeLeaf = false)
    {
        if (contact.Id != _self && (mayBeLeaf || contact.Mode != ContactMode.Leaf))
            _candidates.Add(contact, (byte)depth, limit: _maxCandidates + Queries - _retriedQueries);
    }
}
