namespace HyperToken.Messaging.Status;

/// <summary>
/// Joins the reports of a traced broadcast into its tree. Reports come from other peers, so they may be missing or contradict each other.
/// Clocks may differ too.
/// </summary>
internal sealed class TraceTree
{
    /// <summary>Each report may name hundreds of peers that do not exist.</summary>
    private const int MaxSilent = 2 * StatusQuestion.MaxAnswers;

    private readonly HopReport _origin;
    private readonly Dictionary<ulong, HopReport> _reports;
    private readonly ILookup<ulong, HopReport> _senders;
    private readonly Dictionary<ulong, ulong?> _parents;

    /// <param name="origin">The origin's own report, whose time is that of its call.</param>
    /// <param name="others">The reports of the other peers.</param>
    /// <param name="expectsReport">Whether the receiver of a copy should have reported.</param>
    public TraceTree(HopReport origin, IEnumerable<HopReport> others, Func<TracedCopy, bool> expectsReport)
    {
        _origin = origin;
        _reports = others.Prepend(origin).DistinctBy(report => report.Peer).ToDictionary(report => report.Peer);
        var copies = _reports.Values.SelectMany(report => report.Sent, (sender, copy) => (Sender: sender, Copy: copy)).ToArray();
        _senders = copies.ToLookup(each => each.Copy.Peer, each => each.Sender);

        var silent = _reports.Values.Select(report => report.Arrival?.Peer).OfType<ulong>()
            .Concat(copies.Select(each => each.Copy).Where(expectsReport).Select(copy => copy.Peer))
            .Except(_reports.Keys)
            .Take(MaxSilent);
        _parents = _reports.Keys.Concat(silent).ToDictionary(peer => peer, ParentOf);
    }

    /// <summary>
    /// Lists each peer once, directly followed by its descendants. Branches whose way from the origin is unknown come last.
    /// </summary>
    public List<TraceHop> Walk()
    {
        var children = _parents.Keys.Order().ToLookup(peer => _parents[peer]);
        var hops = new List<TraceHop>();
        var visited = new HashSet<ulong>();

        // The last part finds peers that name each other as parents.
        foreach (var root in children[null].Prepend(_origin.Peer).Concat(_parents.Keys))
            Visit(root, parent: null);

        return hops;

        void Visit(ulong peer, TraceHop? parent)
        {
            if (!visited.Add(peer))
                return;

            var hop = Describe(peer, parent);
            hops.Add(hop);
            foreach (var child in children[peer])
                Visit(child, hop);
        }
    }

    /// <summary>Lists the copies that were sent to peers that have got the broadcast from another.</summary>
    public IEnumerable<(ulong From, ulong To)> WastedCopies() => _senders
        .Where(senders => _reports.ContainsKey(senders.Key))
        .SelectMany(senders => senders, (senders, sender) => (From: sender.Peer, To: senders.Key))
        .Where(copy => _parents[copy.To] != copy.From);

    /// <summary>A peer that does not name its parent is placed below a peer that has sent it a copy.</summary>
    private ulong? ParentOf(ulong peer) => _reports.GetValueOrDefault(peer) switch
    {
        _ when peer == _origin.Peer => null,
        { Arrival: { } arrival } => arrival.Peer,
        { Hops: var hops } => _senders[peer].FirstOrDefault(sender => sender.Hops + 1 == hops)?.Peer,
        null => _senders[peer].MinBy(sender => sender.Hops)?.Peer,
    };

    private TraceHop Describe(ulong peer, TraceHop? parent)
    {
        if (!_reports.TryGetValue(peer, out var report))
            return new TraceHop(peer, Name: null, parent, HopKind.Silent);
        if (peer == _origin.Peer)
            return new TraceHop(peer, report.Name, parent, HopKind.Origin) { Ms = 0 };

        var kind = report.IsRepair ? HopKind.Repair : ReplacesDelegate(report) ? HopKind.Failover : HopKind.Forwarded;
        return WithTime(new TraceHop(peer, report.Name, parent, kind) { IsCarrier = report.IsCarrier }, report);
    }

    /// <summary>Whether the parent had first given this peer's subtree to a delegate that did not take it.</summary>
    private bool ReplacesDelegate(HopReport report) =>
        report.Arrival is { Height: > 0 } arrival && _reports.TryGetValue(arrival.Peer, out var parent)
        && parent.Sent.TakeWhile(copy => copy.Peer != report.Peer).Any(copy =>
            copy.BitsSharedWith(report.Peer) >= copy.SubtreeBits
            && !(_reports.ContainsKey(copy.Peer) && _parents[copy.Peer] == parent.Peer));

    /// <summary>
    /// A message arrives after it has reached the parent, and before the report is back. A clock that says otherwise is wrong, and the
    /// middle between these two moments takes its place.
    /// </summary>
    private TraceHop WithTime(TraceHop hop, HopReport report)
    {
        var byClock = ((double?)report.AtMicros - _origin.AtMicros) / 1000;
        if (report.AnswerMs is not { } latest)
            return hop with { Ms = byClock };

        var earliest = hop.Path().LastOrDefault(above => above is { Ms: not null, IsEstimate: false })?.Ms ?? 0;
        return byClock >= earliest && byClock <= latest
            ? hop with { Ms = byClock }
            : hop with { Ms = (Math.Min(hop.Parent?.Ms ?? earliest, latest) + latest) / 2, IsEstimate = true };
    }
}

/// <summary>A peer in the tree of a traced broadcast.</summary>
internal sealed record TraceHop(ulong Peer, string? Name, TraceHop? Parent, HopKind Kind)
{
    /// <summary>The time from the origin's call to the arrival; null for a silent peer.</summary>
    public double? Ms { get; init; }

    public bool IsEstimate { get; init; }

    /// <inheritdoc cref="HopReport.IsCarrier"/>
    public bool IsCarrier { get; init; }

    /// <summary>Returns the way from the root of its branch to this peer.</summary>
    public IEnumerable<TraceHop> Path() => (Parent?.Path() ?? []).Append(this);
}

/// <summary>The way in which a peer has got a broadcast.</summary>
internal enum HopKind
{
    Origin,
    Forwarded,

    /// <summary>In place of a delegate that had failed.</summary>
    Failover,

    /// <summary>It has fetched the broadcast, which the plan had not brought.</summary>
    Repair,

    /// <summary>Another peer has named it, but it has not reported.</summary>
    Silent,
}
