using Akka.Actor;
using HyperToken.TopicHosts;

namespace HyperToken.Topics;

/// <summary>
/// Acts as the sender of a request, and collects responses until the time-out. Unlike with <c>Ask</c>, responses after the first do not
/// become dead letters.
/// </summary>
internal sealed class ResponseCollector<T> : MinimalActorRef
{
    private const int MaxResponses = 100_000;

    private readonly ResponseInbox _inbox;
    private readonly List<T> _all = [];
    private readonly TaskCompletionSource<T> _first = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private object? _lastOfWrongType;

    public ResponseCollector(ExtendedActorSystem system, TopicReader reader, TimeSpan limit)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(limit, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, TimeSpan.FromHours(1));
        Provider = system.Provider;
        Path = ResponseInbox.NewRequesterPath(system.Provider);
        _inbox = new ResponseInbox(system, reader, this);
        Provider.RegisterTempActor(this, Path);
        Provider.RegisterTempActor(_inbox, _inbox.Path);
        All = CollectAsync(limit);
    }

    public override ActorPath Path { get; }

    public override IActorRefProvider Provider { get; }

    /// <summary>The first response. Never completes if no response arrives.</summary>
    public Task<T> First => _first.Task;

    /// <summary>All responses. Completes at the time-out.</summary>
    public Task<IReadOnlyList<T>> All { get; }

    /// <summary>Describes lost responses and responses of other types, for the message of a time-out.</summary>
    public string TimeoutDetails =>
        (_lastOfWrongType is { } other ? $" One has answered {other}." : "")
        + (_inbox.LossReason is { } loss ? $" An answer is lost: {loss}" : "");

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is not T response)
        {
            _lastOfWrongType = message;
            return;
        }

        _first.TrySetResult(response);
        lock (_all)
        {
            if (_all.Count < MaxResponses)
                _all.Add(response);
        }
    }

    private async Task<IReadOnlyList<T>> CollectAsync(TimeSpan limit)
    {
        await Task.Delay(limit).ConfigureAwait(false);
        Provider.UnregisterTempActor(Path);
        Provider.UnregisterTempActor(_inbox.Path);
        lock (_all)
            return [.. _all];
    }
}
