using HyperToken.Inspection;

namespace HyperToken.Operations;

/// <summary>Shows a keeper's store of claims.</summary>
internal sealed class ClaimsQuery(HyperTokenPeer peer) : IInspectionQuery
{
    public const string QueryName = "claims";

    private const int ShownAuthors = 10;

    /// <summary>Counting the authors reads the whole store, and needs no token. So only one count runs at a time.</summary>
    private readonly SemaphoreSlim _turn = new(1);

    public HyperTokenPeer Peer => peer;

    public string Name => QueryName;

    public string Does => "how full its store of claims is, and who has filled it";

    public async Task<object> AnswerAsync(string argument, CancellationToken stop) => argument.Length == 0
        ? await ReadAsync(stop).ConfigureAwait(false)
        : throw new InspectionException($"'{Name}' takes no argument, but '{argument}' was given.");

    public async Task<ClaimStoreView> ReadAsync(CancellationToken stop)
    {
        var largest = await CountAuthorsAsync(stop).ConfigureAwait(false);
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

    private async Task<AuthorView[]> CountAuthorsAsync(CancellationToken stop)
    {
        await _turn.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            var largest = await peer.Claims.FindLargestAuthorsAsync(ShownAuthors).ConfigureAwait(false);
            return [.. largest.Select(each => new AuthorView(each.Author.ToString(), each.Claims))];
        }
        finally
        {
            _turn.Release();
        }
    }
}
