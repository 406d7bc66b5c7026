using HyperToken.Messaging.Wire;
using HyperToken.Overlay;
using HyperToken.Simulation.Checking;

namespace HyperToken.Simulation.Services;

/// <summary>
/// A node of a <see cref="SimulatedService"/>: its faults, and the address, file and subscribers that outlast its restarts.
/// </summary>
internal sealed class ServiceNode(SimulatedService service, string label, bool isMember, bool hasFile)
{
    private readonly List<SimulatedSubscriber> _subscribers = [];
    private (Instant Until, int Side, CutDirection Direction) _cut;
    private readonly string _label = label;
    private int _processCount;

    /// <summary>The address of the node's next process.</summary>
    public string Address { get; set; } = label;

    /// <summary>The node name under which its cursors are saved.</summary>
    public string Name { get; set; } = isMember ? label : "";

    public bool IsClusterMember { get; } = isMember;

    /// <summary>The simulated log file, or null if the node has none.</summary>
    public MemoryStore? Store { get; private set; } = hasFile ? new MemoryStore() : null;

    /// <summary>Whether its next process forms a cluster of its own, as a first seed node does that reaches no other.</summary>
    public bool FormsOwnCluster { get; set; }

    /// <summary>If set, the node is hostile: this action tampers with each log message before it is sent.</summary>
    public Action<LogMessage>? Tamper { get; set; }

    /// <summary>The latency of each frame that the node sends.</summary>
    public TimeSpan Latency { get; set; } = TimeSpan.FromMicroseconds(200 + service.Random.Next(10_000));

    /// <summary>Adds latency to the frames for some nodes, so that a frame through a third node can overtake them.</summary>
    public Dictionary<ServiceNode, TimeSpan> Detours { get; } = [];

    /// <summary>
    /// How far the node's wall clock is ahead of virtual time, which starts at zero. The 20,000 days give it a realistic date. By default,
    /// the clocks of two nodes differ by up to an hour.
    /// </summary>
    public TimeSpan ClockOffset { get; set; } = TimeSpan.FromDays(20_000) + TimeSpan.FromSeconds(service.Random.Next(3600));

    /// <summary>The node's latest process.</summary>
    public SimulatedProcess Process { get; private set; } = null!;

    public IReadOnlyList<SimulatedSubscriber> Subscribers => _subscribers;

    public bool IsRunning => Process is { HasEnded: false };

    private FileHistory? FileHistory { get; set; } = hasFile ? new FileHistory() : null;

    private bool IsCutOff => service.Now < _cut.Until;

    /// <summary>Starts a process with a new peer id.</summary>
    public void Start()
    {
        var history = new ProcessHistory($"{_label}/{++_processCount}", _label, service.Now, FileHistory) { CursorNode = Name };
        if (IsCutOff)
            history.Outages.Add((service.Now, _cut.Until));

        service.History.Processes.Add(history);
        Process = new SimulatedProcess(service, this, history);
        service.Processes.Add(Process.Contact.Id, Process);
        Process.Start();
        _subscribers.ForEach(subscriber => subscriber.Start(Process));
    }

    /// <summary>Subscribes now and after every restart.</summary>
    /// <param name="kind">The kind of subscription.</param>
    /// <param name="topic">The topic, or empty for the peer's broadcasts.</param>
    /// <param name="ago">How far in the past a named subscription begins.</param>
    /// <param name="handler">The application's code, if it is not the default.</param>
    public SimulatedSubscriber Subscribe(SubscriptionKind kind, string topic, TimeSpan ago = default, SimulatedHandler? handler = null)
    {
        _subscribers.Add(new SimulatedSubscriber(service, this, kind, topic, ago, handler ?? new SimulatedHandler()));
        _subscribers[^1].Start(Process);
        return _subscribers[^1];
    }

    /// <summary>Takes the node out of the service for good, and discards its file.</summary>
    public void Remove()
    {
        Crash();
        FileHistory?.Discard(Process.History, service.Now);
        service.Nodes.Remove(this);
    }

    public void Crash() => Process.End(isGraceful: false);

    public void Stop() => Process.Stop(service.LogSettings.DrainTimeout);

    public void Pause(TimeSpan length) => Process.Pause(length);

    /// <summary>Makes the disk of the running process hang.</summary>
    public void HangDisk(TimeSpan length)
    {
        FileHistory!.UnwritableUntil = Instant.Max(FileHistory.UnwritableUntil, service.Now + length);
        Process.Do(() => Process.Components.HangDisk(length));
    }

    /// <summary>Drops the frames between this node and the nodes on other sides of the partition.</summary>
    public void CutOff(TimeSpan length, int side = 1, CutDirection direction = CutDirection.Both)
    {
        _cut = (service.Now + length, side, direction);
        Process.History.Outages.Add((service.Now, _cut.Until));
    }

    /// <summary>Replaces the log file for the next process with an empty file or an older copy.</summary>
    public void ReplaceFile(MemoryStore store)
    {
        FileHistory!.LostAt = service.Now;
        Store = store;
        FileHistory = new FileHistory();
    }

    /// <summary>Gives the next process an empty disk, as a deployment does.</summary>
    public void DiscardFile()
    {
        FileHistory!.Discard(Process.History, service.Now);
        ReplaceFile(new MemoryStore());
    }

    public bool Reaches(ServiceNode other) =>
        (IsCutOff && other.IsCutOff && _cut.Side == other._cut.Side)
        || !(Blocks(CutDirection.Outgoing) || other.Blocks(CutDirection.Incoming));

    public override string ToString() => _label;

    private bool Blocks(CutDirection direction) => IsCutOff && _cut.Direction.HasFlag(direction);
}

[Flags]
internal enum CutDirection
{
    Outgoing = 1,
    Incoming = 2,
    Both = Outgoing | Incoming,
}
