using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Peer;

/// <summary>The messages of this peer that cannot be sealed until their targets have told their keys.</summary>
internal sealed class KeyWaits(PeerSettings settings)
{
    private readonly Dictionary<PeerId, KeyWait> _byTarget = [];
    private long _bytes;

    public int Count { get; private set; }

    public bool IsFull => Count >= Math.Max(settings.Calls.MaxWaiting, settings.MaxRoutes) || _bytes >= settings.Broadcast.Repair.MaxBytes;

    public KeyWait? Find(in PeerId target) => _byTarget.GetValueOrDefault(target);

    /// <summary>Lets a message wait. Returns true if it is the first for its target, which then has to be asked.</summary>
    public bool Add(Route route)
    {
        var wait = Find(route.Frame.Target) ?? new KeyWait();
        route.PlaceInKeyWait = wait.Routes.AddLast(route);
        Count++;
        _bytes += route.Length;
        return _byTarget.TryAdd(route.Frame.Target, wait);
    }

    /// <summary>Ends the wait of a message, if it waits.</summary>
    public void Remove(Route route)
    {
        if (route.PlaceInKeyWait is not { List: { } routes } place)
            return;

        routes.Remove(place);
        route.PlaceInKeyWait = null;
        Count--;
        _bytes -= route.Length;
        if (routes.Count == 0)
            _byTarget.Remove(route.Frame.Target);
    }

    /// <summary>Ends the wait of all messages for a target, and returns them in their order.</summary>
    public Route[] TakeAll(in PeerId target)
    {
        Route[] routes = [.. Find(target)?.Routes ?? []];
        Array.ForEach(routes, Remove);
        return routes;
    }
}

/// <summary>The messages that wait for one target's key.</summary>
internal sealed class KeyWait
{
    public LinkedList<Route> Routes { get; } = [];

    /// <summary>Whether the question for the key has reached the target.</summary>
    public bool IsAsked { get; set; }
}
