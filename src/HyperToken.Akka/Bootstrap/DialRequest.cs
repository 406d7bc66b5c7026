using HyperToken.Seeds;

namespace HyperToken.Bootstrap;

/// <summary>A request to a <see cref="SeedKeeper"/> to dial now. Callers share it until the keeper takes it. Thread-safe.</summary>
internal sealed class DialRequest
{
    private readonly TaskCompletionSource _made = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _completed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task Made => _made.Task;

    /// <summary>Wakes the keeper. The task completes when its dials have succeeded or failed, and never if the keeper stops.</summary>
    public Task MakeAsync()
    {
        _made.TrySetResult();
        return _completed.Task;
    }

    public void Complete() => _completed.SetResult();
}
