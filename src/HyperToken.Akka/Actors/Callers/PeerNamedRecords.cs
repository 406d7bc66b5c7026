using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;

namespace HyperToken.Actors;

/// <summary>
/// Puts and gets records for a peer's callers. Any thread may call it. Puts of one record run one at a time, so the last call wins. Of
/// those that wait, only the last one runs, because it would replace the others at once. They share its result.
/// </summary>
/// <param name="askKeepers">Makes a call when its turn among the peer's claims has come.</param>
internal sealed class PeerNamedRecords(Func<NamedRecordCall, Task<ClaimResult>> askKeepers)
{
    private readonly Lock _lock = new();

    /// <summary>Has an entry while a put of the record runs: the put that waits for it, if any.</summary>
    private readonly Dictionary<PeerId, Put?> _waiting = [];

    public async Task<NamedRecord?> GetAsync(NamedRecordCall call) =>
        RecordIn(await askKeepers(call).ConfigureAwait(false), $"The newest version of the record '{call.Name}' is unknown.");

    public Task<NamedRecord> PutAsync(NamedRecordCall call)
    {
        Put put;
        bool isRunning;
        lock (_lock)
        {
            isRunning = _waiting.TryGetValue(call.Key, out var replaced);
            put = new Put(call, replaced?.Result ?? new(TaskCreationOptions.RunContinuationsAsynchronously));
            _waiting[call.Key] = isRunning ? put : null;
        }

        if (!isRunning)
            _ = RunInTurnAsync(put);

        return put.Result.Task;
    }

    private static NamedRecord? RecordIn(ClaimResult result, string undecided) => result.Verdict switch
    {
        ClaimVerdict.Claimed => new NamedRecord(result.Claims[0]),
        ClaimVerdict.Unclaimed => null,
        _ when result.IsWithheld => throw new ClaimRefusedException(result.Refusal!.Value, result.Reason!),
        _ => throw new RecordUndecidedException(result.Refusal, $"{undecided} {result.Reason}"),
    };

    private async Task RunInTurnAsync(Put first)
    {
        for (var put = first; put is not null; put = TakeNext(first.Call.Key))
        {
            var run = RunAsync(put.Call);
            await ((Task)run).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            put.Result.SetFromTask(run);
        }
    }

    private async Task<NamedRecord> RunAsync(NamedRecordCall call) =>
        RecordIn(await askKeepers(call).ConfigureAwait(false), $"The put of the record '{call.Name}' is not confirmed.")!;

    private Put? TakeNext(in PeerId key)
    {
        lock (_lock)
        {
            var next = _waiting[key];
            if (next is null)
                _waiting.Remove(key);
            else
                _waiting[key] = null;

            return next;
        }
    }

    private sealed record Put(NamedRecordCall Call, TaskCompletionSource<NamedRecord> Result);
}
