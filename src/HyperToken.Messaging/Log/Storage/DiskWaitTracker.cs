using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Log;

/// <summary>Lets publishers wait until their messages are on disk, in this peer's file and in the files of other peers.</summary>
internal sealed class DiskWaitTracker(LogContext context, StreamCatalog catalog, LogFile? file, LogPartners partners, LogRequests requests)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private readonly Dictionary<(StreamId, ulong), PendingWait> _awaitingEntry = [];
    private readonly List<(PendingWait Wait, HashSet<LogPeer> Holders)> _awaitingCopies = [];
    private readonly HashSet<LogPeer> _asked = [];

    public Instant NextDeadline { get; private set; } = Instant.Never;

    private int OwnCopies => file is null ? 0 : 1;

    /// <summary>Begins a wait. Call it before the message's entry arrives.</summary>
    public void Add(DiskWait wait) =>
        _awaitingEntry.Add(
            (wait.Stream, wait.Number), new PendingWait(wait, wait.Timeout is { } timeout ? context.Now + timeout : Instant.Never));

    public void OnOwnEntry(LogEntry entry)
    {
        var waits = new List<PendingWait>();
        for (var number = entry.First; number <= entry.Last && _awaitingEntry.Count > 0; number++)
        {
            if (_awaitingEntry.Remove((entry.Stream, number), out var wait))
                waits.Add(wait);
        }

        if (file is null)
            OnCommitted(waits, failure: null);
        else if (waits.Count > 0)
            file.AfterCommit(failure => OnCommitted(waits, failure));
    }

    /// <summary>Fails the waits for messages that may never be sent, because the peer has crashed or stopped.</summary>
    public void FailAll(Exception cause) => Fail(_ => true, (_, _) => cause);

    public void Expire() => Fail(
        wait => wait.Deadline <= context.Now,
        (wait, copies) =>
            new TimeoutException(
                $"The message was published, but only {copies} of {wait.Copies} nodes have it on disk. "
                + "Check that enough nodes set hypertoken.log.path."));

    public void Advance()
    {
        if (context.Now < NextDeadline)
            return;

        Expire();
        NextDeadline = _awaitingCopies.Count == 0 ? Instant.Never : context.Now + PollInterval;
        foreach (var peer in partners.All.Where(each => each is { HasFile: true, IsLinked: true } && !_asked.Contains(each)))
            Ask(peer);
    }

    /// <summary>Responds with those of the requested messages that are in the file.</summary>
    public void OnCheckRequest(LogPeer from, LogMessage request) => file?.AfterCommit(_ =>
    {
        var found = new NumberList();
        if (catalog.Find(request.CheckDisk.Stream.ToStreamId()) is { } stream)
            found.Numbers.Add(OnDisk(stream, request.CheckDisk.Numbers));

        requests.Answer(from, request, new LogMessage { OnDisk = found });
    });

    /// <summary>
    /// Counts the distinct log files of these peers. A node that restarts has the same file under a new peer id, so only linked peers
    /// count, and each address once.
    /// </summary>
    private static int FilesOf(HashSet<LogPeer> holders) => holders
        .Where(peer => peer.IsLinked)
        .DistinctBy(peer =>
            peer.ClusterAddress
            ?? (peer.Contact is { IsSigned: true, IsDialable: true } ? peer.Contact.Address : peer.Contact.Id.ToString()))
        .Count();

    private IEnumerable<ulong> OnDisk(LogStream stream, IEnumerable<ulong> numbers)
    {
        LogEntry? entry = null;
        foreach (var number in numbers.Order())
        {
            // A read returns whole entries, so a budget of one byte yields only the next entry.
            if (entry is null || entry.Last < number)
                entry = file!.Read(stream, number, bytes: 1) is [var next, ..] ? next : null;
            if (entry is null)
                yield break;
            if (entry.First <= number)
                yield return number;
        }
    }

    private void OnCommitted(List<PendingWait> waits, IOException? failure)
    {
        foreach (var wait in waits)
        {
            if (failure is not null || wait.Copies <= OwnCopies)
            {
                End(wait, failure);
                continue;
            }

            _awaitingCopies.Add((wait, []));
            NextDeadline = context.Now;
        }
    }

    private void Ask(LogPeer peer)
    {
        var open = _awaitingCopies.Where(each => !each.Holders.Contains(peer))
            .Take(LogFrame.MaxItems)
            .GroupBy(each => each.Wait.Stream)
            .FirstOrDefault();
        if (open is null)
            return;

        _asked.Add(peer);
        var check = new NumberList { Stream = open.Key.ToBytes(), Numbers = { open.Select(each => each.Wait.Number) } };
        requests.Ask(peer, new LogMessage { CheckDisk = check }, answer =>
        {
            _asked.Remove(peer);
            foreach (var (_, holders) in open.IntersectBy(answer?.OnDisk?.Numbers ?? [], each => each.Wait.Number))
                holders.Add(peer);

            _awaitingCopies.FindAll(HasEnough).ForEach(each => End(each.Wait, failure: null));
            _awaitingCopies.RemoveAll(HasEnough);
        });
    }

    private bool HasEnough((PendingWait Wait, HashSet<LogPeer> Holders) message) =>
        OwnCopies + FilesOf(message.Holders) >= message.Wait.Copies;

    private void Fail(Func<PendingWait, bool> fails, Func<PendingWait, int, Exception> cause)
    {
        foreach (var (key, wait) in _awaitingEntry.Where(each => fails(each.Value)))
        {
            _awaitingEntry.Remove(key);
            End(wait, cause(wait, 0)); // No copy is known to be on disk yet.
        }

        foreach (var (wait, holders) in _awaitingCopies.Where(each => fails(each.Wait)))
            End(wait, cause(wait, OwnCopies + FilesOf(holders)));

        _awaitingCopies.RemoveAll(each => fails(each.Wait));
    }

    private void End(PendingWait wait, Exception? failure) => context.Output.OnDiskWaitEnded(wait.Request, failure);

    private readonly record struct PendingWait(DiskWait Request, Instant Deadline)
    {
        public StreamId Stream => Request.Stream;

        public ulong Number => Request.Number;

        public int Copies => Request.Copies;
    }
}

/// <summary>A publisher's wait for one message.</summary>
/// <param name="Stream">The message's stream.</param>
/// <param name="Number">Its sequence number.</param>
/// <param name="Copies">How many files must have it, the publisher's own included.</param>
/// <param name="Timeout">The time after which the wait fails, or null.</param>
internal sealed record DiskWait(StreamId Stream, ulong Number, int Copies, TimeSpan? Timeout);
