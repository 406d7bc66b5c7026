using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Peer;

namespace HyperToken.Simulation.Services;

/// <summary>
/// A few nodes with logs, in virtual time and in the caller's thread. It is apart from the large simulated networks, so that their peers
/// pay nothing for logs. The tests of the log run on it too.
/// </summary>
internal sealed class Service(ulong seed = 1)
{
    private readonly PriorityQueue<Action, (long Micros, long Order)> _events = new();
    private long _scheduled;

    public Instant Now { get; private set; }

    public RandomSource Random { get; } = new(seed);

    public PeerSettings Peer { get; set; } = new();

    public LogSettings Log { get; set; } = new();

    /// <summary>The time until a peer notices that the other side of a link is dead or cut off.</summary>
    public TimeSpan LinkTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Whether peers have keys. These come from the operating system, so such a run cannot be repeated exactly.</summary>
    public bool Signs { get; set; }

    public List<ServiceNode> Nodes { get; } = [];

    /// <summary>Every life of every node, ended or not.</summary>
    public Dictionary<PeerId, NodeLife> Lives { get; } = [];

    /// <summary>The first violation of each invariant.</summary>
    public Dictionary<string, string> Violations { get; } = [];

    public ServiceNode Add(bool isMember, bool hasFile)
    {
        Nodes.Add(new ServiceNode(this, $"node-{Nodes.Count}", isMember, hasFile ? new MemoryStore() : null));
        return Nodes[^1];
    }

    /// <summary>Schedules an action. Actions for the same time run in the order of these calls.</summary>
    public void At(Instant time, Action action) => _events.Enqueue(action, (Instant.Max(time, Now).Micros, _scheduled++));

    public void After(TimeSpan delay, Action action) => At(Now + delay, action);

    public void RunFor(TimeSpan span)
    {
        var end = Now + span;
        while (_events.TryPeek(out _, out var next) && next.Micros <= end.Micros)
        {
            Now = new Instant(next.Micros);
            _events.Dequeue()();
        }

        Now = end;
    }

    public void Violate(string invariant, FormattableString figures) =>
        Violations.TryAdd(invariant, FormattableString.Invariant($"{figures} at {(Now - Instant.Zero).TotalSeconds:0.000} s"));
}
