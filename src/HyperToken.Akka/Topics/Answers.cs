using Akka.Actor;

namespace HyperToken.Topics;

/// <summary>
/// Collects the answers to a question. It is the question's sender, and stays until the time is over: unlike the sender of an <c>Ask</c>,
/// it expects more than one answer, and makes no dead letters of those that come second.
/// </summary>
internal sealed class Answers<T> : MinimalActorRef
{
    private const int MaxAnswers = 100_000;

    private readonly List<T> _all = [];
    private readonly TaskCompletionSource<T> _first = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Answers(IActorRefProvider provider, TimeSpan limit)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(limit, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, TimeSpan.FromHours(1));
        (Provider, Path) = (provider, provider.TempPath());
        provider.RegisterTempActor(this, Path);
        All = CollectAsync(limit);
    }

    public override ActorPath Path { get; }

    public override IActorRefProvider Provider { get; }

    /// <summary>Never ends if nobody answers.</summary>
    public Task<T> First => _first.Task;

    /// <summary>Ends when the time is over.</summary>
    public Task<IReadOnlyList<T>> All { get; }

    /// <summary>The last answer of another type, or null.</summary>
    public object? Other { get; private set; }

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is not T answer)
        {
            Other = message;
            return;
        }

        _first.TrySetResult(answer);
        lock (_all)
        {
            if (_all.Count < MaxAnswers)
                _all.Add(answer);
        }
    }

    private async Task<IReadOnlyList<T>> CollectAsync(TimeSpan limit)
    {
        await Task.Delay(limit).ConfigureAwait(false);
        Provider.UnregisterTempActor(Path);
        lock (_all)
            return [.. _all];
    }
}
