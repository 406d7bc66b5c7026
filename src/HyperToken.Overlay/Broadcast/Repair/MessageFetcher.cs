using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// Fetches missed messages. It compares the digests of neighbours with the messages that this peer has, requests the missing
/// ones batch by batch, and remembers the digests that list more.
/// </summary>
internal sealed class MessageFetcher
{
    /// <summary>The maximum number of digests with missing messages to keep, each from a different contact.</summary>
    private const int MaxPages = 4;

    /// <summary>The number of bytes to request at once. The sender's link would drop the excess of a larger batch.</summary>
    public const int BatchBytes = 1 << 20;

    /// <summary>
    /// The limit of <see cref="PackFactor"/>. With default settings, a peer without pack support can still send most of such a batch within
    /// a second.
    /// </summary>
    private const int MaxPackFactor = 8;

    /// <summary>
    /// The age from which messages are requested even from contacts with a low score (<see cref="NeighbourScores"/>). By then, other
    /// contacts should have sent them.
    /// </summary>
    private static readonly TimeSpan LastResortAge = TimeSpan.FromSeconds(3);

    private readonly RepairSettings _settings;
    private readonly bool _catchesUp;
    private readonly MessageMemory _memory;
    private readonly Congestion _congestion;
    private readonly NeighbourScores _scores;
    private readonly PartialMessages _partial;
    private readonly DigestComparer _comparer;
    private readonly PeerCounters _counters;
    private readonly TimeSpan _giveUpAfter;
    private List<DigestPage>? _pages;

    public MessageFetcher(
        BroadcastSettings settings,
        MessageMemory memory,
        Congestion congestion,
        NeighbourScores scores,
        PartialMessages partial,
        DigestComparer comparer,
        PeerCounters counters)
    {
        _congestion = congestion;
        _scores = scores;
        _settings = settings.Repair;
        _catchesUp = settings.CatchUp;
        _memory = memory;
        _partial = partial;
        _comparer = comparer;
        _counters = counters;
        _giveUpAfter = 3 * settings.Repair.FetchTimeout;
    }

    /// <summary>The number of messages to request at once, estimated from the average length of the kept messages.</summary>
    private int BatchSize => _memory.Count == 0
        ? _settings.MaxFetchMessages
        : (int)Math.Clamp((long)BatchBytes * _memory.Count / _memory.Bytes, 1, (long)_settings.MaxFetchMessages * PackFactor);

    /// <summary>
    /// The average number of messages per envelope, which multiplies the limit of a batch. Messages in packs are cheaper to resend, and
    /// must be fetched faster, because their sender evicts them sooner.
    /// </summary>
    private int PackFactor => Math.Min(MaxPackFactor, _memory.Count / _memory.Window.Count);

    /// <summary>
    /// Fetches the messages that a digest lists and this peer lacks. The digest is kept until they have arrived or fetching stalls.
    /// </summary>
    public void OnDigest(Contact from, DigestFrame digest, Turn turn)
    {
        var missing = RequestMissing(from, digest, turn.Now, turn);
        if (missing == 0)
        {
            RequestNextPage(from, digest, turn.Output);
            return;
        }

        _pages ??= [];
        var known = _pages.FindIndex(page => page.From.Id == from.Id);
        if (known >= 0)
        {
            // Keep one part of a long digest until it is complete, because it leads to the next part.
            if (digest.HasMore || !_pages[known].Digest.HasMore)
                _pages[known] = new DigestPage(from, digest, missing, turn.Now);
        }
        else if (_pages.Count < MaxPages)
        {
            _pages.Add(new DigestPage(from, digest, missing, turn.Now));
        }
        else
        {
            // Digests from contacts that do not send what they list must not crowd out digests from reliable contacts.
            _counters.DigestsDropped++;
            var worst = _pages.MinBy(page => _scores.Of(page.From.Id, turn.Now))!;
            if (_scores.Of(worst.From.Id, turn.Now) < _scores.Of(from.Id, turn.Now))
                _pages[_pages.IndexOf(worst)] = new DigestPage(from, digest, missing, turn.Now);
        }
    }

    /// <summary>Requests the next messages while the last ones are still arriving, to save a round trip per batch.</summary>
    public void OnMessageArrived(Turn turn)
    {
        if (_pages is null)
            return;

        var pending = _memory.PendingFetches.Count;
        var lowWatermark = BatchSize / 4;
        // Fetch when nothing is pending, or when the envelope that has just arrived took the count down to the watermark or below.
        if (pending == 0 || (pending <= lowWatermark && _memory.Count > 0 && pending + _memory.Window[^1].Count > lowWatermark))
            FetchMore(turn);
    }

    /// <summary>Fetches the missing messages of the kept digests that were not requested yet, or did not arrive in time.</summary>
    public void FetchMore(Turn turn)
    {
        // The loop runs backwards, so the contacts with the best scores are asked first.
        if (_pages?.Count > 1 && _scores.Count > 0)
            _pages.Sort((one, other) => _scores.Of(one.From.Id, turn.Now).CompareTo(_scores.Of(other.From.Id, turn.Now)));

        for (var i = (_pages?.Count ?? 0) - 1; i >= 0; i--)
        {
            var page = _pages![i];
            page.UpdateMissing(RequestMissing(page.From, page.Digest, page.ReceivedAt, turn), turn.Now);
            if (page.Missing == 0)
            {
                _pages.RemoveAt(i);
                RequestNextPage(page.From, page.Digest, turn.Output);
            }
            else if (turn.Now - page.ProgressAt >= _giveUpAfter)
            {
                _pages.RemoveAt(i);
                _counters.DigestsDropped++;
            }
        }

        if (_pages?.Count == 0)
            _pages = null;
    }

    private void RequestNextPage(Contact from, DigestFrame digest, IPeerOutput output)
    {
        if (!digest.HasMore)
            return;

        _counters.DigestsSent++;
        output.Send(from, DigestFrame.Next);
    }

    /// <summary>
    /// Whether a digest entry predates this peer's start. If so, the peer fetches only messages after the first that it has from the
    /// stream. An entry that spans the start counts only if the peer has one of its messages, or an earlier one: otherwise the peer would
    /// fetch nothing of it, not even the messages from after its start.
    /// </summary>
    private bool PredatesStart(Instant startedAt, in StreamRanges stream, Instant receivedAt)
    {
        var oldest = receivedAt - TimeSpan.FromMilliseconds(stream.AgeMillis);
        if (stream.Ranges is [var only] && only.First == only.Last)
            return oldest < startedAt;
        if (oldest + DigestBuilder.MinAgeSpread >= startedAt)
            return false;

        // NewestAgeMillis is 0 if all messages are within MinAgeSpread of the oldest, so the newest predates the start too.
        var newest = receivedAt - TimeSpan.FromMilliseconds(stream.NewestAgeMillis);
        return stream.NewestAgeMillis == 0 || newest < startedAt
            || (stream.Ranges is [.., var last] && _memory.FirstReceivedOf(stream.Stream) <= last.Last);
    }

    /// <summary>Requests the missing messages of a digest that were not requested yet, up to the limit.</summary>
    /// <returns>The number of missing messages, requested or not.</returns>
    private ulong RequestMissing(Contact from, DigestFrame digest, Instant receivedAt, Turn turn)
    {
        var batch = BatchSize;
        var fetch = new FetchBuilder(Math.Min(batch, (2 * batch) - _memory.PendingFetches.Count), from.Id);
        var streams = digest.Streams;
        TimeSpan? lag = null;
        var isDistrusted = _scores.IsDistrusted(from.Id, turn.Now);
        for (var i = 0; i < streams.Count; i++)
        {
            // Nearly every entry is one range that this peer has.
            var stream = streams[i];
            if (stream.Ranges is [var only] && !_memory.TryNextMissing(stream.Stream, only.First, only.Last, onlyLater: false, out _))
                continue;

            var heldBack = _memory.HeldBack?.NumbersOf(stream.Stream);
            var publishedAt = receivedAt - TimeSpan.FromMilliseconds(stream.AgeMillis);
            var onlyLater = !_catchesUp && _memory.StartedAt is { } startedAt && PredatesStart(startedAt, stream, receivedAt);
            for (var j = 0; j < stream.Ranges.Count; j++)
            {
                var range = stream.Ranges[j];
                var next = range.First;
                while (_memory.TryNextMissing(stream.Stream, next, range.Last, onlyLater, out var missing))
                {
                    if (heldBack?.EndOfRangeWith(missing.First) is { } lastHeldBack)
                    {
                        next = lastHeldBack + 1;
                        continue;
                    }

                    if (heldBack?.StartOfNextRange(missing.First) is { } nextHeldBack && nextHeldBack <= missing.Last)
                        missing = missing with { Last = nextHeldBack - 1 };

                    if (turn.Now - publishedAt >= LastResortAge && publishedAt >= _memory.StartedAt)
                        _memory.WatchLosses().OnListed(stream.Stream, missing, from, turn);

                    // The message is probably still in flight, because other messages were just as late. If it does not arrive, a later
                    // digest will list it again.
                    lag ??= _comparer.LocalLag(digest, _memory.Window, receivedAt);
                    if (turn.Now - publishedAt < Durations.Shorter(lag.Value + _congestion.RepairPatience, _memory.Keeps / 2))
                        break;

                    // The same holds for a chunk while other chunks of its message are arriving, unless it would expire meanwhile.
                    if (turn.Now - publishedAt < _memory.Keeps / 2
                        && _partial.FindArriving(stream.Stream, missing.First, turn.Now) is { } message)
                    {
                        next = message.LastSequence + 1;
                        continue;
                    }

                    if (isDistrusted && turn.Now - publishedAt < LastResortAge)
                        fetch.CountMissing(missing);
                    else
                        fetch.Request(stream.Stream, missing, publishedAt, _memory.PendingFetches, turn.Now);

                    next = missing.Last + 1;
                }
            }
        }

        if (fetch.Take() is { } frame)
        {
            _counters.FetchesSent++;
            turn.Send(from, frame);
        }

        return fetch.Missing;
    }
}

/// <summary>A received digest that lists messages that are still missing here.</summary>
internal sealed class DigestPage
{
    public DigestPage(Contact from, DigestFrame digest, ulong missing, Instant now)
    {
        Missing = missing;
        From = from;
        Digest = digest;
        ReceivedAt = now;
        ProgressAt = now;
    }

    public Contact From { get; }

    public DigestFrame Digest { get; }

    public Instant ReceivedAt { get; }

    /// <summary>The number of missing messages at the last check.</summary>
    public ulong Missing { get; private set; }

    /// <summary>The time at which that number last decreased.</summary>
    public Instant ProgressAt { get; private set; }

    public void UpdateMissing(ulong missing, Instant now)
    {
        if (missing < Missing)
            ProgressAt = now;

        Missing = missing;
    }
}
