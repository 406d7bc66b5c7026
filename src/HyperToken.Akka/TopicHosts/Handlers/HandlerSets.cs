namespace HyperToken.TopicHosts;

/// <summary>Brings together the handlers of a node that have the same name or group. Thread-safe.</summary>
internal sealed class HandlerSets
{
    private readonly Lock _lock = new();
    private readonly List<HandlerSet> _sets = [];

    /// <summary>Starts handlers at the same moment. Returns the subscription of each, once it has begun.</summary>
    public Task<IAsyncDisposable>[] Start(params IReadOnlyList<HandlerRequest> requests)
    {
        HandlerSet[] sets;
        lock (_lock)
        {
            _sets.RemoveAll(set => set.HasEnded);
            sets = [.. requests.Select(Add)];
        }

        return [.. sets.Zip(requests, (set, request) => set.StartAsync(request))];
    }

    private HandlerSet Add(HandlerRequest request)
    {
        if (request.Key is not { } key)
            return new HandlerSet(request);
        if (_sets.Find(set => set.Key == key && set.TryAdd(request)) is { } joined)
            return joined;

        // A group gains a member, whereas a name has room for one subscriber.
        if (!key.IsGroup)
            _sets.RemoveAll(set => set.Key == key);

        _sets.Add(new HandlerSet(request));
        return _sets[^1];
    }
}
