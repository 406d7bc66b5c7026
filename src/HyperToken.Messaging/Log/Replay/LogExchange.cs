using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>A log's traffic with other logs about entries: which streams exist, who has them on disk, and the pages themselves.</summary>
internal sealed class LogExchange
{
    private readonly LogContext _context;

    /// <summary>The latest query of each kind from each peer. Each response costs a search, so a flood of queries is coalesced.</summary>
    private readonly OrderedDictionary<(LogPeer From, LogMessage.SaysOneofCase Kind), LogMessage> _pendingQueries = [];

    public LogExchange(LogContext context, LogStorage storage, LogPartners partners)
    {
        _context = context;
        Requests = new LogRequests(context);
        Signatures = new EntrySignatures(context);
        Ends = new StreamEnds(context, storage.Catalog, partners);
        DiskWaits = new DiskWaitTracker(context, storage.Catalog, storage.File, partners, Requests);
        Heads = new HeadExchange(context, storage.Catalog, Ends, partners, Requests, hasFile: storage.File is not null);
        Sender = new PageSender(context, storage.Catalog, storage.Entries, partners, Requests, Signatures.TrySignOrVerify);
        Fetcher = new PageFetcher(context, storage.Entries, partners, Requests, Signatures.Checks);
        HandOvers = new HandOverReceiver(context, storage.Catalog, storage.Entries, storage.File, Heads, Fetcher, Requests);
    }

    public LogRequests Requests { get; }

    public EntrySignatures Signatures { get; }

    public StreamEnds Ends { get; }

    public DiskWaitTracker DiskWaits { get; }

    public HeadExchange Heads { get; }

    public PageSender Sender { get; }

    public PageFetcher Fetcher { get; }

    public HandOverReceiver HandOvers { get; }

    public Instant NextDeadline => Instant.Min(DiskWaits.NextDeadline, Sender.NextDeadline);

    /// <summary>Handles a request about entries, or the response to any request.</summary>
    public void OnMessage(LogPeer from, LogMessage message)
    {
        switch (message)
        {
            case { ListHeads: not null } or { CheckDisk: not null }:
                if (_pendingQueries.ContainsKey((from, message.SaysCase)))
                    _context.Counters.Dropped++;
                _pendingQueries[(from, message.SaysCase)] = message;
                break;
            case { Read: not null }:
                Sender.OnReadRequest(from, message);
                break;
            case { HandOver: not null }:
                HandOvers.OnOffer(from, message);
                break;
            default:
                Requests.OnAnswer(from, message);
                break;
        }
    }

    public void AnswerQueries()
    {
        foreach (var ((from, _), query) in _pendingQueries)
        {
            if (query.ListHeads is not null)
                Heads.OnListHeads(from, query);
            else
                DiskWaits.OnCheckRequest(from, query);
        }

        _pendingQueries.Clear();
    }
}
