using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Checking;

namespace HyperToken.Simulation.Services;

/// <summary>
/// Simulates a few complete nodes with peers, logs and topics, in virtual time on the caller's thread. It is separate from the large
/// simulated networks, so that their peers pay nothing for logs and topics. The tests of logs and topics use it too.
/// </summary>
internal sealed class SimulatedService
{
    /// <summary>The main topic of the service.</summary>
    public const string Topic = "orders";

    private readonly PriorityQueue<Action, (long Micros, long Order)> _events = new();
    private readonly Dictionary<string, SubscriptionChecker> _groups = [];
    private long _scheduled;
    private int _nodesAdded;

    public SimulatedService(ulong seed = 1)
    {
        Seed = seed;
        Random = new RandomSource(seed);
        Cluster = new SimulatedCluster(this);
    }

    public Instant Now { get; private set; }

    public ulong Seed { get; }

    public RandomSource Random { get; }

    public PeerSettings PeerSettings
    {
        get;
        set
        {
            field = value;
            History.Retention = value.Broadcast.Repair.Window;
        }
    } = new();

    public LogSettings LogSettings { get; set; } = new();

    /// <summary>Whether the topic is selective: its messages travel only to nodes with subscribers.</summary>
    public bool IsSelective { get; set; }

    /// <summary>The time until a peer notices that the other side of a link is dead or cut off.</summary>
    public TimeSpan LinkTimeout { get; set; } = TimeSpan.FromSeconds(40);

    /// <summary>
    /// Whether peers sign with key pairs. The operating system generates the keys, so such a run cannot be repeated exactly.
    /// </summary>
    public bool UsesSignatures { get; set; }

    public SimulatedCluster Cluster { get; }

    public ServiceHistory History { get; } = new();

    /// <summary>Called for each frame that any node sends.</summary>
    public Action<EncodedFrame>? FrameSent { get; set; }

    /// <summary>Called when a handler has ended the process of a node.</summary>
    public Action<ServiceNode>? HandlerCrashed { get; set; }

    public List<ServiceNode> Nodes { get; } = [];

    /// <summary>All processes of all nodes, including those that have ended.</summary>
    public Dictionary<PeerId, SimulatedProcess> Processes { get; } = [];

    /// <summary>Receives the nodes' warnings, deliveries and lifecycle events, for debugging a violated guarantee.</summary>
    public Action<string>? Trace { get; set; }

    /// <summary>Returns the checker of a topic's one group, which all nodes share.</summary>
    public SubscriptionChecker GroupCheckerOf(string topic) => _groups.GetValueOrDefault(topic)
        ?? (_groups[topic] = History.AddSubscription(SubscriptionKind.Group, $"the group of {topic}", topic));

    public ServiceNode AddNode(bool isMember, bool hasFile)
    {
        History.IsCluster &= isMember;
        Nodes.Add(new ServiceNode(this, $"node-{_nodesAdded++}", isMember, hasFile));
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

    /// <summary>Moves all clocks ahead at once, as after a suspension. Virtual time would be slow to cover weeks.</summary>
    public void SkipTime(TimeSpan length)
    {
        foreach (var node in Nodes)
        {
            node.ClockOffset += length;
            node.Process.SkipTime(length);
        }
    }

    public void RecordViolation(string invariant, FormattableString figures) => History.RecordViolation(invariant, Now, figures);

    public void WriteTrace(object subject, object message) =>
        Trace?.Invoke(FormattableString.Invariant($"{Now.Micros / 1e6:0.000} {subject}: {message}"));
}
