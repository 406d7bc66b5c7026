using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// The web pages of one <see cref="Audience"/> that forward large <see cref="RoomNews"/> messages to each other over WebRTC links. The
/// relay is the fallback: it monitors each link, and sends the messages itself if a link fails. All time-outs run in the relay, because
/// browsers throttle the timers of hidden pages.
/// </summary>
internal sealed class ForwardingTree
{
    /// <summary>In smaller rooms, each page sends its broadcasts to all others directly.</summary>
    private const int MinRoomSize = 18;

    // Checking and planning visit every page, so changes are batched.
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan PlanDelay = TimeSpan.FromSeconds(1);

    /// <summary>Plan periodically too: a page's penalty decays without an event, and the page may then forward again.</summary>
    private static readonly TimeSpan MaxPlanInterval = TimeSpan.FromMinutes(1);

    private readonly Dictionary<RelayClient, TreePage> _pages = [];
    private readonly ForwardingContext _context;
    private readonly TreePlanner _planner;
    private Instant _checkAt = Instant.Never;
    private Instant _planAt = Instant.Never;
    private bool _needsPlanning;

    public ForwardingTree(ForwardingContext context)
    {
        _context = context;
        _planner = new TreePlanner(_pages.Values, context);
        Sender = new PayloadSender(context);
    }

    public PayloadSender Sender { get; }

    /// <summary>The time at which <see cref="Advance"/> has to be called next. Call it after each change, too.</summary>
    public Instant NextDeadline => Instant.Min(_checkAt, _planAt);

    public TreePage? Find(RelayClient client) => _pages.GetValueOrDefault(client);

    public void Add(RelayClient client, Instant now)
    {
        _pages.Add(client, new TreePage(client, now));
        _needsPlanning = true;
    }

    /// <summary>Removes a client, if it is in the tree. The client and its children are sent their unconfirmed payloads.</summary>
    public void Remove(RelayClient client)
    {
        if (!_pages.Remove(client, out var page))
            return;

        TreePlanner.Detach(page);
        _needsPlanning = true;
    }

    /// <summary>
    /// Handles a page's report. Events for links that the page does not have are ignored, because a link may just have ended.
    /// </summary>
    public void Handle(RelayClient client, ForwardingReport report, Instant now)
    {
        if (Find(client) is not { } page)
            return;

        page.Uplink?.Confirm(report.LastConfirmed);
        foreach (var linkEvent in report.Events)
        {
            if ((page.Uplink?.Id == linkEvent.Link ? page.Uplink : page.Downlinks.Find(each => each.Id == linkEvent.Link)) is { } link)
                Handle(page, link, linkEvent, now);
        }

        if (report.Statistics is not { } statistics)
            return;

        page.UpdateStatistics(statistics);
        var isSlowForwarder = page.Tier != PageTier.Leaf && page.Bandwidth < TreePage.ScoreThresholds.MinBandwidth;
        _needsPlanning |= isSlowForwarder;
    }

    /// <summary>Checks the links' deadlines and replans the tree, if either is due.</summary>
    public void Advance(int roomSize, Instant now)
    {
        var hasNewTimeouts = Sender.StartTimeouts(now);
        if (hasNewTimeouts)
            CheckSoon(now);
        if (_checkAt <= now)
            Check(now);

        // While planning is suspended, keep the flag set, so that the tree is planned once the room is large enough.
        if (roomSize < MinRoomSize || _pages.Count == 0)
        {
            _planAt = Instant.Never;
            _needsPlanning = true;
        }
        else if (_planAt <= now)
            Plan(now);
        else if (_needsPlanning)
            _planAt = Instant.Min(_planAt, now + PlanDelay);
    }

    private void Handle(TreePage page, PageLink link, PageLinkEvent linkEvent, Instant now)
    {
        switch (linkEvent.Kind)
        {
            case PageLinkEventKind.Signal:
                if (!link.TryForwardSignal(page, linkEvent.Text))
                    _context.Counters.OverLimit++;
                break;
            case PageLinkEventKind.Open:
                link.NoteOpen(page);
                break;
            case PageLinkEventKind.Closed when page == link.Child:
                Fail(link, PageLinkFailure.Closed, linkEvent.Text, now);
                break;
            case PageLinkEventKind.Corrupt when page == link.Child:
                Fail(link, PageLinkFailure.Corrupt, linkEvent.Text, now);
                break;
        }
    }

    private void CheckSoon(Instant now) => _checkAt = Instant.Min(_checkAt, now + CheckInterval);

    private void Check(Instant now)
    {
        _checkAt = Instant.Never;
        foreach (var link in _pages.Values.Select(page => page.Uplink).OfType<PageLink>())
        {
            if (link.Deadline <= now)
                Fail(link, PageLinkFailure.Late, detail: "", now);
            else if (link.Deadline != Instant.Never)
                CheckSoon(now);
        }
    }

    private void Plan(Instant now)
    {
        _planner.Plan(now);
        var retryAt = Instant.EarliestOf(_pages.Values, page => page.RetryAt > now ? page.RetryAt : Instant.Never);
        _planAt = Instant.Max(now + PlanDelay, Instant.Min(retryAt, now + MaxPlanInterval));
        _needsPlanning = false;
        CheckSoon(now);
    }

    private void Fail(PageLink link, PageLinkFailure failure, string detail, Instant now)
    {
        _context.NoteFailure(link, link.IsOpen ? failure : PageLinkFailure.Unreachable, detail);
        link.Child.NoteFailure(link, now);
        link.End();
        _needsPlanning = true;
    }
}
