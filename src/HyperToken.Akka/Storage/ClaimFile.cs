using Akka.Event;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;

namespace HyperToken.Storage;

/// <summary>An open file of claims. It runs the batches of all peers that share it on the thread pool, one at a time.</summary>
internal sealed class ClaimFile(IClaimDatabase database, string path, ILoggingAdapter log)
{
    private readonly SemaphoreSlim _turn = new(1);
    private bool _isClosed;

    /// <summary>The cause of the latest failure; null if there was none, or a write has succeeded since. Any thread may read it.</summary>
    public string? Failure { get; private set; }

    public long FailureCount { get; private set; }

    public IClaimTable TableOf(PeerId peer) => database.TableOf(peer);

    /// <summary>Runs a batch. It never throws.</summary>
    public async Task<ClaimBatchDone> RunAsync(ClaimBatch batch)
    {
        await _turn.WaitAsync().ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            return new ClaimBatchDone(batch, IsCommitted: !_isClosed && TryRun(batch));
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Closes the file after the running batch. No claim is confirmed before it is written, so none has to be saved now.</summary>
    public async Task CloseAsync()
    {
        await _turn.WaitAsync().ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        _isClosed = true;
        database.Dispose();
        _turn.Release();
    }

    private bool TryRun(ClaimBatch batch)
    {
        var bytesBefore = batch.Store.Figures?.Bytes ?? 0;
        try
        {
            batch.Run();
        }
        catch (Exception failure)
        {
            if (failure.Message != Failure)
                log.Warning("{0} cannot be used, so this keeper refuses new claims until it works again: {1}", path, failure.Message);

            Failure = failure.Message;
            FailureCount++;
            return false;
        }

        if (Failure is not null && batch.Store.Figures?.Bytes != bytesBefore)
        {
            Failure = null;
            log.Info("Claims can be written to {0} again", path);
        }

        return true;
    }
}
