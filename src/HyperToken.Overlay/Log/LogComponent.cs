using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Wire;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Log;

/// <summary>
/// A peer's log: the broadcasts that it keeps, the named subscriptions that read them, and replay between peers. It runs beside
/// <see cref="PeerComponent"/>, so that no broadcast waits for a disk. Inputs only note what has happened; the host calls
/// <see cref="Advance"/> after one or many of them.
/// </summary>
internal sealed class LogComponent
{
    public const int MaxSubscriptions = 256;

    /// <summary>A reader pauses after so many entries, so that a long replay holds up nothing else.</summary>
    public const int EntriesPerTurn = 64;

    private static readonly TimeSpan BusyTick = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan IdleTick = TimeSpan.FromSeconds(1);

    private readonly LogContext _context;
    private readonly StreamCatalog _catalog;
    private readonly LogFile? _file;
    private readonly LocalLog _local;
    private readonly ChunkCollector _chunks;
    private readonly SignatureChecks? _signatures;
    private readonly LogRequests _requests;
    private readonly HeadExchange _heads;
    private readonly PageSender _sender;
    private readonly PageFetcher _fetcher;
    private readonly CursorKeepers _keepers;
    private readonly LogReader? _filler;
    private readonly List<LogReader> _readers = [];
    private readonly Dictionary<SubscriptionKey, NamedSubscription> _subscriptions = [];

    /// <summary>The latest question of each kind from each peer. Answers cost searches, so a flood of questions gets few.</summary>
    private readonly OrderedDictionary<(LogPeer From, LogMessage.SaysOneofCase Kind), LogMessage> _questions = [];
    private Instant _tickedAt;

    /// <exception cref="IOException">The store cannot be read.</exception>
    public LogComponent(LogContext context, ILogStore? store)
    {
        _context = context;
        _catalog = new StreamCatalog(context);
        _file = store is null ? null : new LogFile(context, store, _catalog);
        _local = new LocalLog(context, _catalog, _file);
        _chunks = new ChunkCollector(context);
        _requests = new LogRequests(context);
        if (context.ChecksSignatures)
            _signatures = new SignatureChecks(new ContactVerifier(new PeerCounters()), context.Peer.Signatures, new PeerCounters());

        Partners = new LogPartners(context);
        Copies = new DiskCopies(context, _catalog, _file, Partners, _requests);
        _heads = new HeadExchange(context, _catalog, Partners, _requests, hasFile: store is not null);
        _sender = new PageSender(context, _catalog, _local, Partners, _requests, MayPassOn);
        _fetcher = new PageFetcher(context, _local, Partners, _requests, _signatures);
        _keepers = new CursorKeepers(context, _file, Partners, _requests);
        _catalog.Changed += stream => _readers.ForEach(reader => reader.Follow(stream));
        _catalog.Forgotten += stream => _readers.ForEach(reader => reader.OnForgotten(stream));
        if (store is null)
            return;

        _filler = NewReader(new ReaderStart(Instant.Max(Instant.Zero, context.Now + -context.Settings.KeepFor), context.Now), onGap: static _ => { });
        foreach (var track in _filler.Tracks)
            track.MarkRead(track.Stream.Filled);
    }

    /// <summary>Hears of links and members.</summary>
    public LogPartners Partners { get; }

    /// <summary>Accepts publishers that wait for disks.</summary>
    public DiskCopies Copies { get; }

    public IReadOnlyCollection<NamedSubscription> Subscriptions => _subscriptions.Values;

    /// <summary>The time at which <see cref="Advance"/> has to be called next, unless an input comes before. It may have passed.</summary>
    public Instant NextDeadline { get; private set; }

    /// <summary>A log that only answers others needs no partners.</summary>
    private bool NeedsPartners => _file is not null || _subscriptions.Count > 0 || _keepers.KeepsAny || Copies.NextDeadline != Instant.Never;

    /// <inheritdoc cref="LocalLog.ReadOwnRecent"/>
    public IReadOnlyCollection<LogEntry> ReadOwnRecent() => _local.ReadOwnRecent();

    /// <summary>Begins a subscription, or gives it another subscriber.</summary>
    /// <param name="key">Its name.</param>
    /// <param name="start">Where it begins if it has no cursor.</param>
    /// <param name="subscriber">The subscriber.</param>
    /// <returns>False if there are <see cref="MaxSubscriptions"/> others.</returns>
    public bool TrySubscribe(SubscriptionKey key, ReaderStart start, ILogSubscriber subscriber)
    {
        if (!_subscriptions.ContainsKey(key) && _subscriptions.Count < MaxSubscriptions)
            _subscriptions.Add(key, new NamedSubscription(_context, key, start, _catalog, _keepers, NewReader));

        var subscription = _subscriptions.GetValueOrDefault(key);
        subscription?.Attach(subscriber);
        return subscription is not null;
    }

    public void OnNews(LogNews news)
    {
        foreach (var (id, last) in news.Evicted)
        {
            _catalog.Get(id).Evicted = last;
            _catalog.Extend(_catalog.Get(id), last, last.At + _context.Settings.RememberFor);
        }

        foreach (var (entry, form) in news.Envelopes)
        {
            entry.IsUnchecked = form == MessageForm.Unchecked;
            if (form is MessageForm.Whole or MessageForm.Unchecked && (_file is null || MayPassOn(entry)))
                OnBroadcast(entry);
            else if (form == MessageForm.Chunk && _chunks.Add(entry) is { } whole)
                OnBroadcast(whole);
        }
    }

    public void OnFrame(PeerId sender, LogFrame frame)
    {
        if (Partners.Find(sender) is not { IsLinked: true } from)
            return;

        switch (frame.Message)
        {
            case { ListHeads: not null } or { CheckDisk: not null }:
                _context.Counters.Dropped += _questions.ContainsKey((from, frame.Message.SaysCase)) ? 1 : 0;
                _questions[(from, frame.Message.SaysCase)] = frame.Message;
                break;
            case { Read: not null }:
                _sender.OnRead(from, frame.Message);
                break;
            case { FindCursor: not null } or { KeepCursor: not null }:
                _keepers.OnRequest(from, frame.Message);
                break;
            default:
                _requests.OnAnswer(from, frame.Message);
                break;
        }
    }

    /// <summary>Does everything that the inputs have made possible, and everything that is due.</summary>
    public void Advance()
    {
        AnswerQuestions();
        if (_context.Now >= _tickedAt + IdleTick || (Partners.IsStale && NeedsPartners))
            Tick();

        var hasMore = FillFile();
        _file?.Advance();
        foreach (var (key, subscription) in _subscriptions)
        {
            subscription.Advance();
            if (subscription.HasEnded && _subscriptions.Remove(key))
            {
                _readers.Remove(subscription.Reader!);
                subscription.Detach();
            }
        }

        Copies.Advance();
        _sender.Advance();
        _local.Evict();

        var isWaiting = _filler?.IsBehind == true || Subscriptions.Any(static each => each.IsWaiting);
        NextDeadline = Instant.EarliestOf(
            hasMore ? _context.Now : isWaiting ? _context.Now + BusyTick : Instant.Never,
            _tickedAt + IdleTick,
            Instant.EarliestOf(Subscriptions, static each => each.NextDeadline),
            _file?.NextDeadline ?? Instant.Never,
            Copies.NextDeadline,
            _sender.NextDeadline);
    }

    /// <summary>Writes what waits for the file, and ends every wait and every subscription.</summary>
    public void Close(Exception cause)
    {
        foreach (var subscription in Subscriptions)
            subscription.SaveLast();

        _file?.Commit();
        _file?.Advance();
        Copies.FailAll(cause);
        foreach (var subscription in Subscriptions)
            subscription.Detach();
    }

    public LogReport Report() => new(
        _heads.HasTwin, _file?.Bytes, _file?.Failure?.Message, _context.Counters with { },
        [.. Subscriptions.Select(each => each.Report()).OrderByDescending(each => (each.Delay, each.Gaps))]);

    private LogReader NewReader(ReaderStart start, Action<LogGap> onGap)
    {
        var reader = new LogReader(_context, _local, Partners, _fetcher, _chunks, start, onGap);
        foreach (var stream in _catalog.All)
            reader.Follow(stream);

        _readers.Add(reader);
        return reader;
    }

    private void OnBroadcast(LogEntry entry)
    {
        // The peer accepts unsigned messages in the name of publishers that it does not know, such as those from before its restart.
        if (_context.ChecksSignatures && _catalog.Find(entry.Stream)?.IsSigned == true && !entry.IsSigned)
        {
            _context.Counters.Refused++;
            return;
        }

        var stream = _local.Add(entry);
        stream.LastAt = Instant.Max(stream.LastAt, entry.At);
        stream.Arrivals.Add(entry.Last - entry.First + 1, entry.At);
        foreach (var reader in _readers)
            reader.OnBroadcast(stream, entry);
        if (stream.IsOwn)
            Copies.OnOwnEntry(entry);
    }

    /// <summary>Whether the file or another peer may get an entry. This checks its signature if that was postponed.</summary>
    private bool MayPassOn(LogEntry entry)
    {
        entry.IsUnchecked = entry.IsUnchecked && !entry.Envelopes().All(envelope => _signatures!.IsGenuine(envelope, envelope.OpenAll()));
        _context.Counters.Refused += entry.IsUnchecked ? 1 : 0;
        return !entry.IsUnchecked;
    }

    private void AnswerQuestions()
    {
        foreach (var ((from, _), question) in _questions)
        {
            if (question.ListHeads is not null)
                _heads.OnListHeads(from, question);
            else
                Copies.OnCheck(from, question);
        }

        _questions.Clear();
    }

    private void Tick()
    {
        _tickedAt = _context.Now;
        _requests.Expire();
        _catalog.Expire();
        _chunks.Expire();
        Copies.Expire();
        Partners.Expire();
        if (!NeedsPartners)
            return;

        Partners.Choose();
        _heads.Advance();
        _keepers.HandOver();
    }

    /// <summary>Walks on through the streams, which fetches what the file lacks. Returns true if it could go on at once.</summary>
    private bool FillFile()
    {
        for (var budget = EntriesPerTurn; budget > 0; budget--)
        {
            if (_file is not { Failure: null } || _filler!.Peek() is not var (track, entry))
                return false;

            if (entry.First <= track.Stream.LastDropped)
                _file.Append(track.Stream, entry);

            track.MarkRead(track.Stream.Filled = entry.Last);
            _file.Save(track.Stream);
        }

        return true;
    }
}
