using System.Diagnostics;
using HyperToken.Inspection;

namespace HyperToken.Operations;

/// <summary>Shows a keeper's store of claims.</summary>
internal sealed class ClaimsQuery(HyperTokenPeer peer) : IInspectionQuery
{
    public const string QueryName = "claims";

    private const int ShownAuthors = 10;

    /// <summary>The admin endpoint gives up after 30 s, and counting the authors of a full file can take longer.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan MaxAgeOfCount = TimeSpan.FromMinutes(2);

    private readonly Lock _lock = new();

    /// <summary>The count that nobody has been given yet. It reads the whole store and needs no token, so callers share it.</summary>
    private Task<(AuthorView[] Authors, long EndedAt)>? _count;

    public HyperTokenPeer Peer => peer;

    public string Name => QueryName;

    public string Does => "how full its store of claims is, and who has filled it";

    public async Task<object> AnswerAsync(string argument, CancellationToken stop) => argument.Length == 0
        ? await ReadAsync(Patience, stop).ConfigureAwait(false)
        : throw new InspectionException($"'{Name}' takes no argument, but '{argument}' was given.");

    /// <param name="patience">How long to wait for the count of the authors. If it takes longer, a later call gets its result.</param>
    /// <param name="stop">Ends the wait.</param>
    public async Task<ClaimStoreView> ReadAsync(TimeSpan patience, CancellationToken stop)
    {
        var largest = await WaitForCountAsync(patience, stop).ConfigureAwait(false);
        var refused = await peer.Claims.ListBannedAsync().ConfigureAwait(false);
        var report = await peer.InspectAsync().ConfigureAwait(false);
        var store = report.Claims ?? throw new InspectionException("The peer is still reading its claims. Ask again.");
        return new ClaimStoreView(peer.Id.ToString(), store.Keys, store.Bytes, store.Capacity, store.Fill)
        {
            File = peer.ClaimFile is null ? null : peer.Settings.ClaimsFile,
            IsFull = store.Room == 0,
            IsLeaf = !report.Self.IsDialable || report.Role is { Snapshot.IsLeaf: true },
            HasCaughtUp = report.IsEstablishedKeeper,
            LargestAuthors = largest,
            RefusedAuthors = [.. refused.Select(author => author.ToString())],
        };
    }

    /// <summary>Returns null if the count is still running.</summary>
    private async Task<AuthorView[]?> WaitForCountAsync(TimeSpan patience, CancellationToken stop)
    {
        Task<(AuthorView[] Authors, long EndedAt)> count;
        lock (_lock)
        {
            var isUsable = _count is { IsCompleted: false }
                || (_count is { IsCompletedSuccessfully: true } && Stopwatch.GetElapsedTime(_count.Result.EndedAt) < MaxAgeOfCount);
            count = _count = isUsable ? _count! : CountAsync();
        }

        await ((Task)count).WaitAsync(patience, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!count.IsCompleted)
            return null;

        lock (_lock)
            _count = _count == count ? null : _count;

        return (await count.ConfigureAwait(false)).Authors;
    }

    private async Task<(AuthorView[] Authors, long EndedAt)> CountAsync()
    {
        var largest = await peer.Claims.FindLargestAuthorsAsync(ShownAuthors).ConfigureAwait(false);
        return ([.. largest.Select(each => new AuthorView(each.Author.ToString(), each.Claims))], Stopwatch.GetTimestamp());
    }
}
