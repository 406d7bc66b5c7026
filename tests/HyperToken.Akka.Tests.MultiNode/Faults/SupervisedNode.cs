using System.Collections.Concurrent;
using HyperToken.EndToEnd.Tests;
using HyperToken.MultiNode.Kit;
using HyperToken.MultiNode.Service;
using HyperToken.Overlay;

namespace HyperToken.MultiNode.Faults;

/// <summary>Keeps a node running as a process supervisor does, and injects faults. It adds each fault to the node's reports.</summary>
internal sealed class SupervisedNode
{
    /// <summary>The split-brain resolver keeps its default times, because the checker counts on them.</summary>
    private const string CommonSettings = $$"""
        {{ServiceProgram.IsObserved}} = on

        # The cluster forms sooner, and idle nodes wake less often.
        akka.cluster { gossip-interval = 300 ms, leader-actions-interval = 200 ms, periodic-tasks-initial-delay = 200 ms }
        akka.cluster.retry-unsuccessful-join-after = 1 s
        akka.remote.retry-gate-closed-for = 500 ms
        akka.scheduler.tick-duration = 33 ms
        """;

    /// <summary>A process that has not ended so long after it began to stop is killed.</summary>
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(20);

    /// <summary>Longer than a cluster needs to down a dead member, which keeps new ones out.</summary>
    private static readonly TimeSpan JoinLimit = TimeSpan.FromSeconds(45);

    private readonly HashSet<string> _begun = [];
    private Instant _awayUntil;
    private Instant _pausedUntil = Instant.Never;
    private Instant _killAt = Instant.Never;
    private int _filesLost;

    public SupervisedNode(ServiceNode node) => (Node, node.Observer) = (node, OnReport);

    public ServiceNode Node { get; }

    public string Name => Node.Name;

    public required string Settings { get; init; }

    /// <summary>The beginning of the paths of its log files, or null if it has none.</summary>
    public string? Files { get; init; }

    /// <summary>Whether each of its processes has a new address.</summary>
    public bool Moves { get; init; }

    /// <summary>How far the clock of its next process is ahead. It counts only where libfaketime is installed.</summary>
    public TimeSpan ClockOffset { get; set; }

    public ConcurrentQueue<Report> Reports { get; } = [];

    /// <summary>Whether it stays away once its process has ended.</summary>
    public bool IsRemoved { get; set; }

    /// <summary>The size of the cluster, as its process last saw it.</summary>
    public int Members { get; private set; }

    public bool IsRunning { get; private set; }

    /// <summary>Whether its process has a peer, and so accepts commands.</summary>
    public bool HasStarted { get; private set; }

    /// <summary>Whether its process is or was a member that is up.</summary>
    public bool IsUp { get; private set; }

    public bool IsStopping { get; private set; }

    public bool IsPaused => _pausedUntil != Instant.Never;

    /// <summary>Whether it is a member, and all its subscriptions have begun.</summary>
    public bool IsReady => IsUp && !IsStopping && !IsPaused && _begun.Count == 3;

    /// <summary>The process that its process was last told to join.</summary>
    public string? Joins { get; private set; }

    public string Describe() => $"{Name}{(Files is null ? "" : " with a file")}{(ClockOffset == default ? "" : $" (clock {ClockOffset})")}";

    /// <summary>Ends a pause, a process or an absence if its time has come.</summary>
    public async Task SuperviseAsync()
    {
        Node.ReadReports();
        if (_pausedUntil <= Report.Now)
        {
            await Node.SignalAsync("CONT");
            _pausedUntil = Instant.Never;
            _killAt = _killAt == Instant.Never ? _killAt : Report.Now + JoinLimit;
            Note("resumed");
        }

        if (IsRunning && Node.HasEnded)
            Assert.True(IsStopping, $"{Node} has crashed: see {Node.LogPath}.");
        if (IsRunning && (Node.HasEnded || (_killAt <= Report.Now && !IsPaused)))
            await EndAsync();
        if (!IsRunning && !IsRemoved && _awayUntil <= Report.Now)
            Start();
    }

    public void Join(SupervisedNode member)
    {
        _killAt = Joins is null ? Report.Now + JoinLimit : _killAt;
        Joins = member.Node.ToString();
        Note("joins", Joins);
        Node.Join(member.Node);
    }

    public void Publish(int count)
    {
        if (HasStarted && !IsStopping && !IsPaused)
            Node.Publish(count);
    }

    public Task StopAsync(TimeSpan away)
    {
        StayAway(away);
        if (!HasStarted)
            return EndAsync();

        OnStopping();
        Node.Stop();
        return Task.CompletedTask;
    }

    /// <summary>Kills the process while its last messages are on their way to the disk and to the others.</summary>
    public async Task KillAsync(TimeSpan away)
    {
        StayAway(away);
        Publish(10);
        await Task.Delay(Random.Shared.Next(10));
        await EndAsync();
    }

    public async Task LoseFileAsync(TimeSpan away)
    {
        await KillAsync(away);
        _filesLost++;
        Note("file-lost");
    }

    public Task RestartWithClockAsync(TimeSpan offset, TimeSpan away)
    {
        // A clock that is wrong already is corrected.
        ClockOffset = ClockOffset == TimeSpan.Zero ? offset : TimeSpan.Zero;
        return StopAsync(away);
    }

    /// <summary>Does nothing on Windows, which has no signal that pauses a process.</summary>
    public async Task PauseAsync(TimeSpan length)
    {
        if (!IsRunning || OperatingSystem.IsWindows())
            return;

        var until = Report.Now + length;
        _pausedUntil = IsPaused && _pausedUntil > until ? _pausedUntil : until;
        Note("paused");
        await Node.SignalAsync("STOP");
    }

    /// <summary>Kills the process if it still runs.</summary>
    public async Task EndAsync()
    {
        if (!IsRunning)
            return;

        await Node.KillAsync();
        Note("ended");
        Node.ReadReports();
        (IsRunning, HasStarted, IsUp, IsStopping, Joins) = (false, false, false, false, null);
        (_pausedUntil, _killAt) = (Instant.Never, Instant.Never);
        _begun.Clear();
    }

    private void Start()
    {
        if (Moves)
            Node.Move();

        Node.Command = [.. PresetClock.CommandPrefixFor(ClockOffset), .. NodeProcess.Command];
        Node.Start(seedNodes: [], $"""
            {CommonSettings}
            {Settings}
            hypertoken.log.node-name = "{(Moves ? Name : "")}"
            hypertoken.log.path = "{(Files is null ? "" : $"{Files.Replace('\\', '/')}-{_filesLost}.db")}"
            """);
        (IsRunning, Node.MayEnd) = (true, true);
        Note("launched", Files is null ? "" : "with a file");
    }

    private void StayAway(TimeSpan length) => _awayUntil = _awayUntil > Report.Now + length ? _awayUntil : Report.Now + length;

    private void OnStopping() => (IsStopping, _killAt) = (true, IsStopping ? _killAt : Report.Now + StopLimit);

    private void Note(string kind, string text = "") => Reports.Enqueue(new Report(Report.Now, Node.ToString(), kind, text));

    private void OnReport(Report report)
    {
        Reports.Enqueue(report);
        switch (report.Kind)
        {
            case "started":
                HasStarted = true;
                break;
            case "up":
                (IsUp, _killAt) = (true, IsStopping ? _killAt : Instant.Never);
                break;
            case "members":
                Members = int.Parse(report.Text);
                break;
            case "begun":
                _begun.Add(report.Text);
                break;
            case "stops":
                OnStopping();
                break;
        }
    }
}
