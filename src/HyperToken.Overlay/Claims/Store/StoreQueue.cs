using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// Runs a keeper's work on its store. In memory that happens at once. With a file, the host runs one <see cref="ClaimBatch"/> at a time
/// elsewhere, so a disk never holds up the peer, many claims share one flush, and no response leaves before its claim is on the disk.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="dateOf">Converts the peer's time.</param>
internal sealed class StoreQueue(ClaimStore store, Func<Instant, DateTimeOffset> dateOf)
{
    private List<StoreJob> _waiting = [];
    private ClaimBatch? _running;

    public bool IsOnDisk { get; } = store.Table.IsOnDisk;

    /// <inheritdoc cref="ClaimStore.Figures"/>
    public StoreFigures? Figures => store.Figures;

    /// <summary>The table, for simulations that look into it; null if another thread may be using it.</summary>
    public IClaimTable? TableInMemory => IsOnDisk ? null : store.Table;

    public long Keys => Figures?.Keys ?? 0;

    /// <param name="work">May run on another thread, so it must use nothing of the peer that changes.</param>
    /// <param name="then">Gets the result, or null if the disk has failed. It may run before this method returns.</param>
    /// <param name="turn">The current turn.</param>
    public void Run<TResult>(Func<ClaimStore, TResult> work, Action<TResult?, Turn> then, Turn turn)
        where TResult : class
    {
        TResult? result = null;
        var job = new StoreJob(() => result = work(store), (isCommitted, later) => then(isCommitted ? result : null, later));
        if (IsOnDisk)
        {
            _waiting.Add(job);
            StartNext(turn);
        }
        else
        {
            store.Transact(job.Work, dateOf(turn.Now));
            job.Then(true, turn);
        }
    }

    public void OnDone(ClaimBatchDone done, Turn turn)
    {
        // The batch may belong to this peer before a restart of its actor.
        if (!ReferenceEquals(done.Batch, _running))
            return;

        foreach (var job in done.Batch.Jobs)
            job.Then(done.IsCommitted, turn);

        _running = null;
        StartNext(turn);
    }

    private void StartNext(Turn turn)
    {
        if (_running is not null || _waiting is [])
            return;

        _running = new ClaimBatch(store, _waiting, dateOf(turn.Now));
        _waiting = [];
        turn.Signal(_running);
    }
}

internal sealed record StoreJob(Action Work, Action<bool, Turn> Then);

/// <summary>Asks the host to call <see cref="Run"/> where it may block, and to answer with <see cref="ClaimBatchDone"/>.</summary>
internal sealed record ClaimBatch(ClaimStore Store, List<StoreJob> Jobs, DateTimeOffset Date) : PeerSignal
{
    /// <summary>Runs all jobs in one transaction. It throws whatever the table throws.</summary>
    public void Run() => Store.Transact(() => Jobs.ForEach(job => job.Work()), Date);
}

internal sealed record ClaimBatchDone(ClaimBatch Batch, bool IsCommitted) : PeerSignal;
