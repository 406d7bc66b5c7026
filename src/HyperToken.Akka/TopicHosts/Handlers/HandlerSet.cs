using Akka.Event;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Subscribers;

namespace HyperToken.TopicHosts;

/// <summary>
/// The handlers that share one subscriber, each for a type of its own. When they change, the subscriber drains and a new one takes over,
/// because the rules, and the ordering keys of the messages that wait, depend on all of them. Thread-safe.
/// </summary>
internal sealed class HandlerSet(HandlerRequest first)
{
    private readonly Lock _lock = new();
    private HandlerRequest[] _wanted = [first];
    private HandlerRequest[] _running = [];

    /// <summary>Null before the start, and while one subscriber makes way for the next.</summary>
    private SubscriberHost? _subscriber;

    /// <summary>Completes when the latest subscriber has begun.</summary>
    private Task _begun = Task.CompletedTask;

    public SubscriptionKey? Key { get; } = first.Key;

    /// <summary>Whether no handler is left, the node leaves, or another subscriber has taken the name.</summary>
    public bool HasEnded
    {
        get
        {
            lock (_lock)
                return _wanted.Length == 0 || _subscriber is { IsStopping: true };
        }
    }

    /// <summary>Returns false if the handler needs a subscriber of its own. Under a name, it replaces a handler of its type.</summary>
    public bool TryAdd(HandlerRequest request)
    {
        lock (_lock)
        {
            var others = Array.FindAll(_wanted, each => each.Handler.Type != request.Handler.Type);
            var isFurtherMember = Key is { IsGroup: true } && others.Length < _wanted.Length;
            var replacesSubscriber = others.Length == 0 && _running.Length <= 1;
            if (HasEnded || isFurtherMember || replacesSubscriber)
                return false;

            _wanted = [.. others, request];
            return true;
        }
    }

    public async Task<IAsyncDisposable> StartAsync(HandlerRequest request)
    {
        await Update().Begun.ConfigureAwait(false);
        return new Subscription(this, request);
    }

    /// <summary>Where options differ, takes those that neither overload a handler, nor give up on its messages early.</summary>
    private static SubscriberSetup Merge(HandlerRequest[] requests)
    {
        var setups = Array.ConvertAll(requests, each => each.Setup);
        var rules = Array.ConvertAll(setups, each => each.Rules);
        var types = new MessageTypes([.. requests.Select(each => each.Handler.Type)]);
        var needsOrder = rules.Any(each => each.NeedsOrder);
        return setups[0] with
        {
            Types = types,
            Window = setups.Max(each => each.Window),
            IsStrictlyOrdered = setups.Any(each => each.IsStrictlyOrdered),
            OrderBy = needsOrder ? content => types.IndexOf(content) is >= 0 and var at ? setups[at].OrderBy?.Invoke(content) : null : null,
            Rules = rules[0] with
            {
                NeedsOrder = needsOrder,
                MaxConcurrency = rules.Min(each => each.MaxConcurrency),
                MaxUnconfirmed = rules.Min(each => each.MaxUnconfirmed),
                MaxAttempts = rules.Max(each => each.MaxAttempts),
                Backoff = rules.Max(each => each.Backoff),
                MaxBackoff = rules.Max(each => each.MaxBackoff),
                Timeout = rules.Any(each => each.Timeout is null) ? null : rules.Max(each => each.Timeout),
            },
        };
    }

    private static void WarnOfDifferences(SubscriberHost subscriber, HandlerRequest[] requests)
    {
        var setup = subscriber.Setup;
        var rules = subscriber.Setup.Rules;
        if (requests.All(each => each.Setup.Start == setup.Start && each.Setup.Rules with { NeedsOrder = rules.NeedsOrder } == rules))
            return;

        Logging.GetLogger(subscriber.Context.Runtime.System, typeof(Subscriber)).Warning(
            "The handlers for {Types} share {Subscription}, but have different options. All run with the first one's Start, and {Options}",
            setup.Types, subscriber.Key,
            $"Concurrency = {rules.MaxConcurrency}, MaxAttempts = {(rules.MaxAttempts == int.MaxValue ? "no limit" : rules.MaxAttempts)}, "
            + $"Backoff = {rules.Backoff}, MaxBackoff = {rules.MaxBackoff}, Timeout = {rules.Timeout?.ToString() ?? "none"}");
    }

    private Task RemoveAsync(HandlerRequest request)
    {
        lock (_lock)
        {
            if (_wanted.Contains(request))
                _wanted = HasEnded ? [] : Array.FindAll(_wanted, each => each != request);

            return Update().Stopped;
        }
    }

    /// <summary>Makes the subscriber match the handlers, after all earlier changes.</summary>
    private (Task Stopped, Task Begun) Update()
    {
        lock (_lock)
        {
            var stopped = StopOutdatedAsync(_begun);
            _begun = BeginAsync(stopped);
            return (stopped, _begun);
        }
    }

    private async Task StopOutdatedAsync(Task earlier)
    {
        await earlier.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        SubscriberHost outdated;
        lock (_lock)
        {
            if (_subscriber is null || _running == _wanted)
                return;

            // A subscriber that something else has ended gets no successor.
            outdated = _subscriber;
            _subscriber = _subscriber.IsStopping ? _subscriber : null;
        }

        await outdated.StopAsync().ConfigureAwait(false);
    }

    private async Task BeginAsync(Task stopped)
    {
        await stopped.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Task begun;
        lock (_lock)
            begun = _wanted.Length == 0 ? Task.CompletedTask : _subscriber?.WaitUntilStartedAsync() ?? SubscribeAsync();

        await begun.ConfigureAwait(false);
    }

    private Task<IAsyncDisposable> SubscribeAsync()
    {
        _running = _wanted;
        _subscriber = _running[0].CreateSubscriber(Merge(_running));
        WarnOfDifferences(_subscriber, _running);
        return new HandlerRunner(_subscriber, [.. _running.Select(each => each.Handler)]).StartAsync();
    }

    private sealed class Subscription(HandlerSet set, HandlerRequest request) : IAsyncDisposable
    {
        public ValueTask DisposeAsync() => new(set.RemoveAsync(request));
    }
}
