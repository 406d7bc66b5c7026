using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>
/// Sends a broadcast to the delegate of a subtree, and makes sure that the subtree gets served: that some peer forwards the broadcast
/// there. If the delegate is silent, several contacts are offered the message, which sends only its id. If one of them has served the
/// subtree, nothing is left to do. Otherwise one that needs the message replaces the delegate.
/// </summary>
internal sealed class SubtreeSender
{
    /// <summary>
    /// The number of offers per contact. It is higher in a subtree whose peers are all known (usually a single peer), because
    /// there is nobody else to ask.
    /// </summary>
    private const int Tries = 3;
    private const int TriesIfAllPeersKnown = 7;

    private readonly TreeSettings _settings;
    private readonly ResponseTimeouts _timeouts;
    private readonly Congestion _congestion;
    private readonly BroadcastSignatures _signatures;
    private readonly SubtreeTimers _timers;
    private readonly Substitutes _substitutes;
    private readonly PeerCounters _counters;

    public SubtreeSender(
        TreeSettings settings,
        ResponseTimeouts timeouts,
        Congestion congestion,
        BroadcastSignatures signatures,
        SubtreeTimers timers,
        RandomSource random,
        PeerCounters counters)
    {
        _settings = settings;
        _timeouts = timeouts;
        _congestion = congestion;
        _signatures = signatures;
        _timers = timers;
        _substitutes = new Substitutes(timeouts, random);
        _counters = counters;
    }

    /// <summary>The number of payloads that this peer has forwarded recently.</summary>
    public ForwardLoad Load { get; } = new();

    /// <summary>The number of unserved subtrees over all messages.</summary>
    public int OpenSubtreeCount { get; private set; }

    /// <summary>Sends the message to the delegate of a new subtree.</summary>
    public void Begin(SubtreeTask task, Contact chosen, Turn turn)
    {
        Add(task);
        Send(task, chosen, turn);
    }

    /// <summary>Offers a message to the delegate of a new subtree first, because it is large or may be a duplicate.</summary>
    public void BeginWithOffer(SubtreeTask task, Contact chosen, Turn turn)
    {
        Add(task);
        task.Delegate = chosen;
        BeginRound(task, turn);
        SendOffer(task, chosen, turn);
        WaitForRound(task, turn);
    }

    /// <summary>Offers the message to several contacts of a new subtree in which none is trusted.</summary>
    public void Begin(SubtreeTask task, Turn turn)
    {
        Add(task);
        NextRound(task, turn);

        // With nobody to ask, the subtree was given up at once.
        task.IsSilent = task.IsOpen && AreAllAskedSilent(task, turn.Now);
    }

    /// <summary>If a subtree has had only offers, sends the message to the first of those contacts that this peer has a link to.</summary>
    public void SendIfOnlyOffered(SubtreeTask task, Turn turn)
    {
        if (task is not { Phase: SubtreePhase.Offered, Offers: { } offers } || task.SentAt != default)
            return;

        foreach (ref readonly var asked in offers.All)
        {
            if (!turn.Neighbours.HasLink(asked.Contact.Id))
                continue;

            Send(task, asked.Contact, turn);
            return;
        }
    }

    /// <summary>Marks a subtree as served. A subtree that is given up ends in the same phase.</summary>
    public void Close(SubtreeTask task)
    {
        if (!task.IsOpen)
            return;

        Enter(task, SubtreePhase.Served);
        task.Offers = null;
        task.Message.OpenSubtreeCount--;
        OpenSubtreeCount--;
    }

    /// <summary>
    /// Handles a contact that needs an offered message. If two contacts besides the delegate need it and none has it, the delegate has most
    /// likely not forwarded it, and is replaced at once.
    /// </summary>
    public void OnWant(SubtreeTask task, Contact from, Turn turn)
    {
        if (!TryRecordResponse(task, from, OfferRound.Response.Want, turn))
            return;

        var offers = task.Offers!;
        if (offers.TriesOf(from) > TriesIfAllPeersKnown)
            Exclude(task, from, turn);
        else if (task.Delegate is null || task.Delegate.Id == from.Id)
            Send(task, from, turn);
        else if (offers.Count(OfferRound.Response.Want, task.Delegate) >= 2 && offers.First(OfferRound.Response.ServesPart) is null)
            Send(task, offers.First(OfferRound.Response.Want)!, turn);
        else if (offers.Pending == 0)
            EndRound(task, turn);
        else
            WaitForDelegate(task, turn);
    }

    /// <summary>Excludes a contact that keeps requesting the message. It either refuses the payload or never receives it.</summary>
    private void Exclude(SubtreeTask task, Contact contact, Turn turn)
    {
        task.Message.IsRefused = true;
        task.Offers!.MarkUnreachable(contact);
        if (task.Offers.Pending == 0)
            EndRound(task, turn);
    }

    /// <summary>Handles a contact that has an offered message but serves only a part of the subtree.</summary>
    public void OnServesPart(SubtreeTask task, Contact from, Turn turn)
    {
        if (TryRecordResponse(task, from, OfferRound.Response.ServesPart, turn) && task.Offers!.Pending == 0)
            EndRound(task, turn);
    }

    /// <summary>Handles a contact that cannot be reached.</summary>
    public void OnUnreachable(SubtreeTask task, Contact contact, Turn turn)
    {
        if (task.Offers is { } offers && task.Phase == SubtreePhase.Offered)
        {
            offers.MarkUnreachable(contact);
            if (offers.Pending == 0)
                EndRound(task, turn);
        }
        else if (task.Delegate?.Id == contact.Id)
        {
            (task.Offers ??= new OfferRound()).RecordOffer(contact);
            task.Offers.MarkUnreachable(contact);
            task.Delegate = null;
            NextRound(task, turn);
        }
    }

    /// <summary>Gives a delegate the longest time-out for its validator. That time says nothing about the network.</summary>
    public void AwaitVerdict(SubtreeTask task)
    {
        task.IsFirstTry = false;
        _timers.Set(task, Instant.Max(task.Deadline, task.SentAt + _settings.MaxTimeout));
    }

    /// <summary>Replaces a contact that does not forward the message, unless the subtree has rejected it often enough.</summary>
    public void OnDecline(SubtreeTask task, Contact contact, bool isJunk, Turn turn)
    {
        _counters.Declined++;
        task.Message.IsRefused = true;
        if (isJunk && task.Rejections.IsConfirmedBy(contact))
        {
            task.Delegate = null;
            task.Message.Held.Reach?.HasSkippedPeers = true;
            Close(task);
            return;
        }

        task.Offers?.MarkUnreachable(contact);
        OnUnreachable(task, contact, turn);
    }

    /// <summary>Handles the time-out of a subtree.</summary>
    public void OnTimeout(SubtreeTask task, Turn turn)
    {
        switch (task.Phase)
        {
            case SubtreePhase.Sent when LatePayload.Postpone(task, _timeouts, _congestion, turn) is { } later:
                _timers.Set(task, later);
                break;
            case SubtreePhase.Sent:
                _counters.Timeouts++;
                _timeouts.RecordTimeout(task.Delegate!, turn.Now);
                BeginRound(task, turn);
                SendOffer(task, task.Delegate!, turn);
                TryOfferToOthers(task, _settings.Offers, maxTries: 1, turn);
                WaitForRound(task, turn);
                break;
            case SubtreePhase.Offered:
                EndRound(task, turn);
                break;
            case SubtreePhase.AskedToServe:
                _counters.Timeouts++;
                _timeouts.RecordTimeout(task.Delegate!, turn.Now);
                NextRound(task, turn);
                break;
        }
    }

    /// <summary>
    /// Records a round trip. Also reports it to the routing table if the table's value is outdated, unless the acknowledgement may have
    /// been delayed on purpose, or by this peer's own line.
    /// </summary>
    public void RecordRoundTrip(Contact contact, TimeSpan roundTrip, Turn turn, bool mayHaveWaited = false)
    {
        if (_timeouts.RecordRoundTrip(contact, roundTrip, turn.Neighbours.Table, turn.Now) && !mayHaveWaited && !_congestion.IsOwnLineBusy)
            turn.Signal(new RoundTripMeasured(contact.Id, roundTrip));
    }

    /// <summary>Every change of phase ends the wait for the latest payload.</summary>
    private void Enter(SubtreeTask task, SubtreePhase phase)
    {
        _congestion.Uplink.Remove(task.Payload);
        task.Phase = phase;
        task.Payload = task.Payload with { Length = 0 };
    }

    private void Add(SubtreeTask task)
    {
        task.Message.Subtrees.Add(task);
        task.Message.OpenSubtreeCount++;
        OpenSubtreeCount++;
    }

    private void Send(SubtreeTask task, Contact to, Turn turn)
    {
        // The receiver may be a newcomer that needs a signature, although nobody did when the subtree was first served.
        _signatures.SignIfNeeded(task.Message.Held);

        // Measure only the first payload over an open link. A response to a second one may belong to the first (Karn's rule), and
        // opening a link takes extra time.
        task.IsFirstTry = task.Delegate?.Id != to.Id || task.SentAt == default;
        task.CanMeasureRoundTrip = task.IsFirstTry && (_settings.DialRoundTrips == 0 || turn.Neighbours.HasLink(to.Id));
        task.Delegate = to;
        Enter(task, SubtreePhase.Sent);
        task.Payload = _congestion.OnSent(task.Message.Held, turn.Now);
        task.SentAt = turn.Now;
        task.FrameCountAtSend = _timeouts.FrameCountFrom(to);
        task.DeadlineExtensions = 0;
        _timers.Set(task, turn.Now + _timeouts.Of(to, turn.Neighbours));
        _counters.PayloadsSent += task.Message.Held.Count;
        Load.Add(turn.Now);
        var held = task.Message.Held;
        if (held.IsChunk || task.Payload.MayWait)
            _timeouts.InitialiseMinRoundTrip(to, turn.Neighbours.Table);

        // A scope means nothing to a peer without a region.
        var scope = to.Region.IsSet ? task.Scope : null;
        var header = task.Message.Header with
        {
            Height = task.Height,
            Age = held.AgeForHeader(turn.Now),
            Scope = scope,
            WantsReach = held.Reach?.TryExpect(to, task.Height, turn.Now) == true,
        };
        var pacing = _congestion.PacingFor(held, _timeouts.ShortestOf(to, hadLink: true), turn.Now);
        turn.Send(to, new BroadcastFrame(header, held.Envelope) { Pacing = pacing });
    }

    private void BeginRound(SubtreeTask task, Turn turn)
    {
        Enter(task, SubtreePhase.Offered);
        (task.Offers ??= new OfferRound()).Begin(turn.Now);
    }

    private void SendOffer(SubtreeTask task, Contact contact, Turn turn)
    {
        task.Offers!.RecordOffer(contact);
        _counters.OffersSent++;
        turn.Send(contact, new OfferFrame(task.Message.Held.Id, task.Height));
    }

    /// <summary>
    /// Offers the message to further contacts of the subtree, those asked least often first, and trusted ones before doubtful ones.
    /// </summary>
    /// <returns>Whether any contact was left to ask.</returns>
    private bool TryOfferToOthers(SubtreeTask task, int count, int maxTries, Turn turn)
    {
        var entries = ContactsIn(task, turn.Neighbours.Table);
        var asked = 0;
        while (asked < count && _substitutes.FindInSubtree(task, entries, maxTries) is { } contact)
        {
            SendOffer(task, contact, turn);
            asked++;
        }

        return asked > 0;
    }

    /// <summary>
    /// The contacts in a subtree, which are in one bucket. A message that another peer spreads to everybody has the whole network as its
    /// subtree. Any contact will do for it, and the highest bucket has the most. The few contacts of another region may be in any bucket.
    /// </summary>
    private static ReadOnlySpan<TableEntry> ContactsIn(SubtreeTask task, NeighbourSnapshot table) => task switch
    {
        { Height: PeerId.Bits, Scope: not null } => table.Entries.ToArray(),
        { Height: PeerId.Bits } when table.Bucket(PeerId.Bits - 1) is { IsEmpty: false } highest => highest,
        _ => table.BucketOf(task.Subtree.Point),
    };

    /// <summary>Records a response. Returns false if it does not belong to the current round.</summary>
    private bool TryRecordResponse(SubtreeTask task, Contact from, OfferRound.Response answer, Turn turn)
    {
        if (task is not { Phase: SubtreePhase.Offered, Offers: { } offers })
            return false;

        var tries = offers.RecordResponse(from, answer);
        // Measure only if the response can belong to no earlier frame, and opening a link cannot have delayed it.
        if (tries == 1 && task.Delegate?.Id != from.Id && _settings.DialRoundTrips == 0)
            RecordRoundTrip(from, turn.Now - offers.StartedAt, turn);

        return tries > 0;
    }

    private void WaitForRound(SubtreeTask task, Turn turn)
    {
        // The delegate has already had its time-out, so the round waits for it only if no other contact was asked.
        var longest = TimeSpan.Zero;
        foreach (ref readonly var asked in task.Offers!.All)
        {
            if (!asked.IsInRound || (asked.Contact.Id == task.Delegate?.Id && task.Offers.Pending > 1))
                continue;

            var timeout = _timeouts.Of(asked.Contact, turn.Neighbours);
            longest = timeout > longest ? timeout : longest;
        }

        _timers.Set(task, turn.Now + longest);
    }

    /// <summary>Waits one more regular time-out before replacing the delegate, because it may have the message.</summary>
    private void WaitForDelegate(SubtreeTask task, Turn turn)
    {
        var latest = task.Offers!.StartedAt + _timeouts.WithoutBackOff(task.Delegate!, turn.Neighbours);
        if (latest <= turn.Now)
            EndRound(task, turn);
        else if (latest < task.Deadline)
            _timers.Set(task, latest);
    }

    /// <summary>Evaluates a round in which all contacts have answered or timed out.</summary>
    private void EndRound(SubtreeTask task, Turn turn)
    {
        var offers = task.Offers!;
        foreach (ref readonly var asked in offers.All)
        {
            if (asked is not { IsInRound: true, Response: OfferRound.Response.None })
                continue;

            _timeouts.RecordTimeout(asked.Contact, turn.Now);
            turn.Signal(new ContactSuspected(asked.Contact));
        }

        task.IsSilent = AreAllAskedSilent(task, turn.Now);

        if (offers.First(OfferRound.Response.Want) is { } wants)
            Send(task, wants, turn);
        else if (offers.First(OfferRound.Response.ServesPart) is { } has)
            AskToServe(task, has, turn);
        else
            NextRound(task, turn);
    }

    private bool AreAllAskedSilent(SubtreeTask task, Instant now)
    {
        foreach (ref readonly var asked in task.Offers!.All)
        {
            if (asked.IsInRound && !_timeouts.IsSilent(asked.Contact, now))
                return false;
        }

        return true;
    }

    /// <summary>
    /// Asks contacts that were not asked yet. If none is left, it repeats offers and finally asks the delegate of a sibling subtree. That
    /// delegate comes before the repeats if at least a full round's worth of contacts was asked in vain.
    /// </summary>
    private void NextRound(SubtreeTask task, Turn turn)
    {
        BeginRound(task, turn);
        if (TryOfferToOthers(task, _settings.Offers + 1, maxTries: 1, turn))
            WaitForRound(task, turn);
        else if (task.Offers!.All.Length > _settings.Offers && Substitutes.FindSiblingDelegate(task) is { } sibling)
            AskSibling(task, sibling, turn);
        else if (TryOfferToOthers(task, _settings.Offers + 1, task.AreAllPeersKnown ? TriesIfAllPeersKnown : Tries, turn))
            WaitForRound(task, turn);
        else if (Substitutes.FindSiblingDelegate(task) is { } anySibling)
            AskSibling(task, anySibling, turn);
        else if (LatePayload.PostponeGivingUp(task, _congestion, turn) is { } later)
            _timers.Set(task, later);
        else
            GiveUp(task);
    }

    /// <summary>Leaves a subtree to repair.</summary>
    public void GiveUp(SubtreeTask task)
    {
        _counters.RegionsGivenUp++;
        Close(task);
    }

    /// <summary>
    /// Asks a delegate of another subtree to serve this one, because several or all of its known contacts are silent. The
    /// nearest delegate that has acknowledged knows other peers there. Asking the same contacts again would delay everything
    /// behind them.
    /// </summary>
    private void AskSibling(SubtreeTask task, Contact sibling, Turn turn)
    {
        task.Offers!.HasAskedSibling = true;
        AskToServe(task, sibling, turn);
    }

    private void AskToServe(SubtreeTask task, Contact contact, Turn turn)
    {
        task.Delegate = contact;
        task.CanMeasureRoundTrip = false;
        Enter(task, SubtreePhase.AskedToServe);
        _timers.Set(task, turn.Now + _timeouts.Of(contact, turn.Neighbours));
        _counters.ServesSent++;
        var subtree = task.Subtree;
        turn.Send(contact, new ServeFrame(task.Message.Held.Id, subtree.Point, (ushort)subtree.PrefixLength));
    }
}
