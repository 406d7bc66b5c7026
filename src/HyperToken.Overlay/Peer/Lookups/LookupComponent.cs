using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Runs one <see cref="NodeLookup"/> for a peer: sends its queries as frames, passes it the responses, and reports to the routing table
/// which contacts responded or failed. It reports the result exactly once.
/// </summary>
internal sealed class LookupComponent
{
    /// <summary>
    /// Marks the request number of a retried query. Its response is no round-trip sample, because it may belong to the first attempt.
    /// </summary>
    private const ulong RetryFlag = 1UL << 32;

    private const int PingsToSilentClosePeer = 2;

    /// <summary>A routine lookup asks one in this many known neighbours for a whole list of contacts.</summary>
    private const int QueriesPerList = 4;

    private readonly PeerId _self;
    private readonly LookupRequested _request;
    private readonly KademliaSettings _settings;
    private readonly LookupWidener? _widener;
    private readonly List<LookupStep>? _steps;
    private NodeLookup _lookup;

    /// <summary>Prepares a lookup; <see cref="Start"/> sends its first queries.</summary>
    public LookupComponent(PeerId self, LookupRequested request, KademliaSettings settings)
    {
        ArgumentNullException.ThrowIfNull(request);
        ArgumentNullException.ThrowIfNull(settings);
        _self = self;
        _request = request;
        _settings = settings;
        Number = request.Number;
        _widener = request.Range is { } range ? new LookupWidener(self, request, range) : null;
        _steps = request.Purpose == LookupPurpose.Application ? [] : null;
        _lookup = Begin(request.Width);
    }

    /// <summary>Identifies the lookup among the lookups of its peer.</summary>
    public uint Number { get; }

    /// <summary>Whether the lookup has ended and its result was reported.</summary>
    public bool IsCompleted { get; private set; }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>Extracts the lookup's number from a request number. Every query carries the number of its lookup.</summary>
    public static uint NumberOf(ulong request) => (uint)request;

    /// <summary>Sends the first queries. A lookup that has no contacts to begin with ends immediately.</summary>
    public void Start(Instant now, IPeerOutput output) => Continue(now, output);

    /// <summary>Handles a signal that <see cref="PeerWiring"/> sends to all lookups. Signals about other lookups are ignored.</summary>
    public void Handle(PeerSignal signal, Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(output);
        switch (signal)
        {
            case QueryAnswered answer when NumberOf(answer.Request) == Number:
                if (_lookup.Answered(answer.From.Id, answer.Contacts, now) is { } roundTrip)
                {
                    _widener?.OnResponse(answer.From.Id, answer.Contacts);
                    RecordResponse(answer.From.Id, now);
                    var isFirstAttempt = answer.Request == Number;
                    if (isFirstAttempt)
                        _lookup.Timing = _lookup.Timing?.AfterResponse(roundTrip, _settings);
                    if (_widener?.IsWidened != true && isFirstAttempt)
                        output.Signal(new RoundTripMeasured(answer.From.Id, roundTrip));
                }

                break;

            // NodeLookup.Failed records the failure, and returns whether the lookup was waiting for this contact.
            case SendFailed failed when _lookup.Failed(failed.Contact.Id):
                _widener?.OnFailure(failed.Contact.Id);
                break;
            case LinkClosed closed when _lookup.Failed(closed.Contact.Id):
                _widener?.OnFailure(closed.Contact.Id);
                break;
            default:
                return;
        }

        Continue(now, output);
    }

    /// <summary>Applies every time-out that is due.</summary>
    public void Advance(Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(output);
        List<Contact> givenUp = [], toRetry = [];
        _lookup.Advance(now, givenUp, toRetry);
        foreach (var contact in toRetry)
            Query(contact, Number | RetryFlag, output);

        foreach (var contact in givenUp)
            GiveUp(contact, output);

        Continue(now, output);
    }

    private void Continue(Instant now, IPeerOutput output)
    {
        if (IsCompleted)
            return;

        Query(now, output);
        while (_lookup.IsComplete)
        {
            foreach (var silent in _lookup.Stragglers)
                GiveUp(silent, output);

            if (_widener?.TryWiden() != true)
                break;

            _lookup = Begin(_widener.Width);
            Query(now, output);
        }

        IsCompleted = _lookup.IsComplete;
        NextDeadline = IsCompleted ? Instant.Never : _lookup.NextDeadline;
        if (IsCompleted)
            output.Signal(new LookupCompleted(Number, _request.Purpose, _lookup.Result() with { Steps = _steps }));
    }

    private void RecordResponse(in PeerId from, Instant now)
    {
        foreach (var step in _steps ?? Enumerable.Empty<LookupStep>())
        {
            if (step.Contact == from)
                step.AnsweredAt = now;
        }
    }

    private void GiveUp(Contact contact, IPeerOutput output)
    {
        _widener?.OnFailure(contact.Id);

        // A latency-sensitive lookup has not waited long enough to count a failure. The routing table pings the contact.
        var isLatencySensitive = _request.Timing is not null;
        output.Signal(isLatencySensitive ? new ContactSuspected(contact) : new ContactFailed(contact, Refused: false));

        // Peers with close ids discover each other when one looks up its own id. Without these pings, one lost frame could leave two peers
        // unknown to each other, and broadcast trees would skip one of them.
        for (var ping = 0; ping < PingsToSilentClosePeer && _request.Target == _self; ping++)
            output.Send(contact, PingFrame.Untracked);
    }

    private NodeLookup Begin(int width) =>
        new(_self, _request.Target, width, _request.Alpha, _settings, _request.Seeds, _request.BeginsAtLeaves) { Timing = _request.Timing };

    private void Query(Instant now, IPeerOutput output)
    {
        while (_lookup.TryNext(now, out var contact))
        {
            if (_widener?.TryReplay(contact.Id, _lookup, now) == true)
                continue;

            _steps?.Add(new LookupStep(contact.Id, now));
            Query(contact, Number, output);
        }
    }

    private void Query(Contact contact, ulong request, IPeerOutput output)
    {
        output.Send(contact, new FindNodeFrame(request, _request.Target, ContactsWantedFrom(contact)));
        if (_request.Range is { } range && range.Contains(contact.Id, _request.Target))
            output.Send(contact, range.Request);
    }

    private int ContactsWantedFrom(Contact contact)
    {
        if (_request.RoutineWanted is not { } routineWanted)
            return _request.Wanted;

        // Known neighbours would all send nearly the same list. They still get a query, from which they learn of this peer.
        if (_lookup.Queries % QueriesPerList != 1 && _request.Seeds.Contains(contact))
            return 1;

        // The rest of a full list only makes up for dead contacts.
        return _lookup.HasSilentContacts ? _request.Wanted : routineWanted;
    }
}
