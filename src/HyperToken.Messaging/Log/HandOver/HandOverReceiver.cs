using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>Fetches the messages that a leaving node keeps and this log lacks, and then notifies that node that it may leave.</summary>
internal sealed class HandOverReceiver(
    LogContext context, StreamCatalog catalog, LocalLog local, LogFile? file, HeadExchange heads, PageFetcher fetcher, LogRequests requests)
{
    private readonly Dictionary<LogPeer, Fetch> _fetches = [];

    public void OnOffer(LogPeer from, LogMessage request)
    {
        // Accept offers only from members or, outside a cluster, from the peers of a private network.
        if (from.ClusterAddress is null && (context.IsClusterMember || !context.IsPrivateNetwork))
        {
            context.Counters.Refused++;
            Answer(from, request, new HandedOver { IsAccepted = false });
            return;
        }

        foreach (var head in request.HandOver.Heads)
            heads.MergeHead(head);

        _fetches[from] = new Fetch(request, new Queue<KeptRange>(request.HandOver.Ranges.Select(range => range.Clone())));
    }

    /// <param name="isDraining">Whether this node will not stay, so that the sender needs a further receiver.</param>
    /// <param name="isStopping">Whether this node leaves too. Then the messages are safe here only if it has a working file.</param>
    public void Advance(bool isDraining, bool isStopping)
    {
        foreach (var (peer, fetch) in _fetches)
        {
            var isRefused = isStopping && file is not { Failure: null };
            if (peer.IsLinked && !isRefused && !TryFinish(peer, fetch))
                continue;

            _fetches.Remove(peer);

            // A failed commit matters only if this node leaves too. Otherwise its memory still has the messages.
            if (file is null || isRefused)
                Finish(!isRefused);
            else
                file.AfterCommit(failure => Finish(isAccepted: failure is null || !isStopping));

            void Finish(bool isAccepted) =>
                Answer(peer, fetch.Request, new HandedOver { IsAccepted = isAccepted, IsDraining = isDraining });
        }
    }

    private bool TryFinish(LogPeer peer, Fetch fetch)
    {
        for (var budget = LogComponent.EntriesPerTurn; fetch.Ranges.TryPeek(out var range); budget--)
        {
            if (budget == 0)
            {
                context.WakeAt(context.Now);
                return false;
            }

            var stream = catalog.Find(range.Stream.ToStreamId());
            if (stream is not null)
                range.First = Math.Max(range.First, stream.FileCompleteUpTo + 1);

            if (stream is null || range.First > range.Last)
                fetch.Ranges.Dequeue();
            else if (!TryAdvanceRange(peer, fetch, stream, range))
                return false;
        }

        return true;
    }

    /// <summary>
    /// Moves the beginning of a range past the next messages that this log has, or that the peer cannot send. Otherwise requests them from
    /// the peer, and returns false.
    /// </summary>
    private bool TryAdvanceRange(LogPeer peer, Fetch fetch, LogStream stream, KeptRange range)
    {
        if (fetch.Hole is { } page && page.Stream == stream && page.First <= range.First && range.First <= page.LastReceived)
        {
            range.First = page.LastReceived + 1;
            return true;
        }

        var here = local.Read(stream, range.First, context.MaxPageBytes);
        if (here.Count > 0 && here[0].First <= range.First)
        {
            range.First = here[^1].Last + 1;
            return true;
        }

        if (fetch.Hole is not { } hole || (hole.Stream, hole.First) != (stream, range.First))
        {
            // Evictions can leave a hole after each entry. Fetching some entries again is quicker than a request for each hole.
            var isSparse = !stream.EvictionNotes.IsEmpty || fetch.Hole is { LackingPeers.Count: > 0 };
            var last = Math.Min(range.Last, here.Count > 0 && !isSparse ? here[0].First - 1 : ulong.MaxValue);
            fetch.Hole = hole = new Hole(stream, range.First, Since: Instant.Zero, context.Now) { Last = last };
        }

        if (hole.LackingPeers.Contains(peer))
            range.First = hole.Last + 1;
        else
            fetcher.FillFrom(peer, hole);
        return hole.LackingPeers.Contains(peer);
    }

    private void Answer(LogPeer to, LogMessage request, HandedOver outcome) =>
        requests.Answer(to, request, new LogMessage { HandedOver = outcome });

    private sealed record Fetch(LogMessage Request, Queue<KeptRange> Ranges)
    {
        public Hole? Hole { get; set; }
    }
}
