using HyperToken.MultiNode.Service;
using HyperToken.Overlay;
using HyperToken.Simulation.Checking;

namespace HyperToken.MultiNode.Faults;

/// <summary>Tells the simulator's checker what real processes have reported.</summary>
internal sealed class Replay
{
    /// <summary>Longer than subscribers need to report the gap of a publisher that has ended unnoticed.</summary>
    private static readonly TimeSpan GapDelay = TimeSpan.FromSeconds(65);

    private readonly Report[] _reports;
    private readonly bool _isSelective;
    private readonly Dictionary<string, FileHistory> _files = [];
    private readonly Dictionary<string, ReplayedSubscription> _subscriptions = [];
    private readonly Dictionary<string, Instant> _subscribedAt = [];
    private readonly Dictionary<string, MessageHistory> _messages = [];

    /// <summary>Finds a process by its name, its peer id or its uid in the cluster.</summary>
    private readonly Dictionary<string, ProcessHistory> _processes = [];

    /// <summary>The stalls that the spec has not caused by a pause.</summary>
    private int _stalls;

    /// <param name="reports">The reports of all processes and of their supervisor, in the order of their times.</param>
    /// <param name="plan">The plan of the service.</param>
    public Replay(Report[] reports, FaultPlan plan)
    {
        (_reports, _isSelective, History.Retention) = (reports, plan.IsSelective, plan.Retention);
        foreach (var report in reports)
        {
            if (report.Kind is "launched" or "file-lost" or "started")
                OnNodeReport(report);
            else if (_processes.TryGetValue(report.Process, out var process) && !TryLifeReport(process, report))
                OnMessageReport(process, report);
        }
    }

    public ServiceHistory History { get; } = new();

    public Instant LastProgressAt => History.Subscriptions.Max(subscription => subscription.LastProgressAt);

    /// <summary>Whether each missing message has an excuse, and no gap is to be expected for it any more.</summary>
    public bool IsSettled(Instant at) => History.Subscriptions.SelectMany(subscription => subscription.Missing()).All(each =>
        each.Excuse is Exemption.CursorLost || (each.Excuse is not null && each.Message.Publisher.EndedAt + GapDelay < at));

    /// <summary>Whether all processes that have not ended have been calm for somewhat longer than they need to find each other.</summary>
    public bool IsHealthy(Instant at) =>
        History.Processes.TrueForAll(each => each.EndedAt != Instant.Never || each.IsHealthy(at - (1.2 * History.SettleTime), at));

    /// <summary>Lists the figures of the run.</summary>
    public override string ToString() =>
        $"{History.Processes.Count} processes, {Count("accepted")} messages accepted and {Count("refused")} refused, " +
        $"{Count("named", "member", "plain")} unmarked and {Count("named-marked", "member-marked")} marked deliveries, " +
        $"{Count("named-gap", "member-gap")} gaps, {Count("anew", "anew-warned")} new cursors, {_stalls} stalls, excuses: " +
        (History.Exemptions.Count == 0 ? "none" : string.Join(", ", History.Exemptions.Select(each => $"{each.Value} {each.Key}")));

    private int Count(params string[] kinds) => _reports.Count(report => kinds.Contains(report.Kind));

    private void OnNodeReport(Report report)
    {
        switch (report)
        {
            case { Kind: "launched", Text.Length: > 0 }:
                _files.TryAdd(report.Node, new FileHistory());
                break;
            case { Kind: "file-lost" } when _files.Remove(report.Node, out var lost):
                lost.LostAt = report.At;
                break;
            case { Kind: "started" }:
                // A process counts from the start of its peer, as in the simulator. Until then the node is away.
                var process = new ProcessHistory(report.Process, report.Node, report.At, _files.GetValueOrDefault(report.Node));
                process.Outages.Add((report.At, Next("up", report)));
                History.Processes.Add(process);
                foreach (var key in report.Text.Split(' ').Append(report.Process))
                    _processes[key] = process;

                break;
        }
    }

    private bool TryLifeReport(ProcessHistory process, Report report)
    {
        switch (report.Kind)
        {
            case "paused":
                process.Outages.Add((report.At, Next("resumed", report)));
                break;
            case "stalled":
                var end = report.At + TimeSpan.FromMicroseconds(long.Parse(report.Text));
                _stalls += Next("resumed", report) <= end + TimeSpan.FromSeconds(1) ? 0 : 1;
                process.Outages.Add((report.At, end));
                break;
            case "sees-downed":
                OnDowned(_processes.GetValueOrDefault(report.Text), report.At);
                break;
            case "stops":
                process.StoppingAt = report.At;
                if (report.Text != nameof(Akka.Actor.CoordinatedShutdown.ClrExitReason))
                    OnDowned(process, report.At);

                break;
            case "stopped" or "ended" when process.EndedAt == Instant.Never:
                (process.EndedAt, process.HasStoppedGracefully) = (report.At, report.Kind == "stopped");
                break;
            default:
                return report.Kind is "up" or "members" or "dispatches" or "joins" or "resumed" or "stopped" or "ended";
        }

        return true;
    }

    private static void OnDowned(ProcessHistory? process, Instant at)
    {
        if (process?.EndedAt == Instant.Never)
            process.Outages.Add((at, Instant.Never));
    }

    private void OnMessageReport(ProcessHistory process, Report report)
    {
        var (at, _, kind, text) = report;
        switch (kind.Split('-'))
        {
            case ["publishes"]:
                var number = (ulong)Number.Parse(text).Value;
                History.Messages.Add(_messages[text] = new MessageHistory(process, number, ServiceProgram.Topic, at) { Sequence = number });
                break;
            case ["accepted"]:
                Message().IsAccepted = true;
                break;
            case ["refused"]:
                break;
            case ["subscribed"]:
                _subscribedAt[report.Process] = at;
                break;
            case ["anew", ..]:
                Subscription(text).OnStartedWithoutCursor(process, at, hasWarned: kind == "anew-warned");
                break;
            case ["begun"]:
                Begun(text);
                break;
            case ["not", "begun"]:
                if (Instant.Min(Next("stops", report), Next("ended", report)) == Instant.Never && process.StoppingAt == Instant.Never)
                    History.RecordViolation(SubscriptionChecker.Progress, at, $"{process} cannot subscribe: {text}");

                break;
            case [var subscriber, "confirmed"]:
                Subscription(subscriber).Checker.OnConfirmed(process, Message(), at);
                break;
            case [var subscriber, "gap"] when text.Split(' ') is [.., var count, _, var publisher]:
                var gap = new ReportedGap(_processes.GetValueOrDefault(publisher), long.TryParse(count, out var lost) ? lost : null);
                Begun(subscriber).OnGap(process, gap, at);
                break;
            case [("named" or "member" or "plain") and var subscriber, ..]:
                // A plain subscriber gets the objects of an ordinary topic only from its node's copy of the broadcast.
                if (subscriber == "plain" && !_isSelective && Message().Publisher != process)
                    Message().Holders.Add((process, at));

                Begun(subscriber).OnReceived(process, Message(), isMarked: kind != subscriber, at);
                break;
            default:
                Assert.Fail($"An unknown report: {report}");
                break;
        }

        MessageHistory Message() => _messages[text];

        ReplayedSubscription Subscription(string subscriber) => SubscriptionOf(process, subscriber);

        // The first message may come before the call that has subscribed returns.
        ReplayedSubscription Begun(string subscriber)
        {
            var since = subscriber == "named" ? _subscribedAt.GetValueOrDefault(report.Process, at) : at;
            Subscription(subscriber).OnBegun(process, since, at);
            return Subscription(subscriber);
        }
    }

    private ReplayedSubscription SubscriptionOf(ProcessHistory process, string subscriber)
    {
        var (kind, name) = subscriber switch
        {
            "named" => (SubscriptionKind.Named, $"the named subscription of {process.Node}"),
            "member" => (SubscriptionKind.Group, "the group"),
            _ => (SubscriptionKind.Plain, $"the plain subscription of {process}"),
        };
        if (_subscriptions.TryGetValue(name, out var known))
            return known;

        var delivered = _reports.Where(report => report.Kind == subscriber || report.Kind == $"{subscriber}-marked")
            .Where(report => kind == SubscriptionKind.Group || report.Node == process.Node).Select(report => Number.Parse(report.Text));
        return _subscriptions[name] = new ReplayedSubscription(History.AddSubscription(kind, name, ServiceProgram.Topic), delivered);
    }

    /// <summary>Returns the time of the next report of a kind from the same process, or never.</summary>
    private Instant Next(string kind, Report after) =>
        Array.Find(_reports, each => each.Kind == kind && each.Process == after.Process && each.At >= after.At)?.At ?? Instant.Never;
}
