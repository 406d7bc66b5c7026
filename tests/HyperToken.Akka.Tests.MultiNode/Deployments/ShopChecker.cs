using System.Text.Json;
using System.Text.RegularExpressions;
using HyperToken.Overlay;
using HyperToken.Simulation.Checking;

namespace HyperToken.MultiNode.Deployments;

/// <summary>Tells the simulator's checker what the Shop sample's containers have printed: bills, and each node's journal.</summary>
internal sealed partial class ShopChecker
{
    public const string Flag = "--judge-shop";

    /// <summary>The script's faults are short, and the files keep a day. So a gap is wrong, too.</summary>
    public const string NoGap = "no order is given up";

    public const string AllLogs = "the judge has the log of every process";

    private const string Topic = "orders";

    /// <summary>The cluster downs a node that is cut off for so long, and its process does not recover.</summary>
    private static readonly TimeSpan LongCut = TimeSpan.FromSeconds(20);

    private readonly ShopLogs _logs;
    private readonly Dictionary<string, MessageHistory> _orders = [];
    private readonly Dictionary<MessageHistory, int> _customers = [];
    private readonly Dictionary<string, SubscriptionChecker> _journals = [];
    private readonly Dictionary<(string Node, Instant LostAt), FileHistory> _files = [];
    private readonly SubscriptionChecker _billing;
    private int _bills;
    private int _marked;

    /// <param name="logs">The logs.</param>
    /// <param name="until">Later orders may still be on their way.</param>
    public ShopChecker(ShopLogs logs, Instant until)
    {
        _logs = logs;
        _billing = History.AddSubscription(SubscriptionKind.Group, "billing", Topic);
        _billing.KeyOf = order => _customers[order];

        var lines = AddProcesses();
        AddOrders(until);
        foreach (var (process, line) in lines.OrderBy(each => each.Line.At))
            OnLine(process, line);

        _billing.Finish(until);
        foreach (var running in History.Processes.Where(process => process.EndedAt == Instant.Never))
            _journals.GetValueOrDefault(running.Node)?.Finish(until);

        if (_bills == 0)
            History.RecordViolation(SubscriptionChecker.Progress, until, $"no order is billed");
    }

    public ServiceHistory History { get; } = new() { Retention = TimeSpan.FromDays(1) };

    /// <summary>Prints the figures, or the violated guarantees. Returns the exit code.</summary>
    public static int Run(string folder, string until)
    {
        var judge = new ShopChecker(ShopLogs.Read(folder), LogLine.TimeOf(until));
        Console.WriteLine(judge);
        foreach (var (promise, finding) in judge.History.Violations)
            Console.WriteLine($"broken: {promise}: {finding}");

        return judge.History.Violations.Count == 0 ? 0 : 1;
    }

    public override string ToString() =>
        $"{History.Messages.Count(order => order.IsAccepted)} orders, {History.Processes.Count} processes, {_marked} marked deliveries" +
        string.Concat(History.Exemptions.Select(each => $", {each.Value} excused as {each.Key}"));

    [GeneratedRegex(@"^(?!warehouse )(?<node>\S+) (hears:|bills|records|has joined|is stopping)")]
    private static partial Regex OwnLine();

    [GeneratedRegex(@"^\S+ (?<verb>bills|records) .*order (?<id>[0-9a-f-]{36}) at (?<at>\S+Z)(?<mark>, perhaps again)?")]
    private static partial Regex Delivery();

    /// <summary>Two nodes may bill a customer's orders within a millisecond, and the times of their logs are not so exact.</summary>
    private static LogLine WithOwnTime(LogLine line) =>
        Delivery().Match(line.Text) is { Success: true } delivery ? line with { At = LogLine.TimeOf(delivery.Groups["at"].Value) } : line;

    private List<(ProcessHistory Process, LogLine Line)> AddProcesses()
    {
        var containers = (
            from lines in _logs.Containers
            let own = lines.Select(line => OwnLine().Match(line.Text)).FirstOrDefault(match => match.Success)
            where own is not null
            orderby lines[0].At
            select (Node: own.Groups["node"].Value, Lines: lines)).ToList();

        List<(ProcessHistory, LogLine)> all = [];
        foreach (var (index, (node, lines)) in containers.Index())
        {
            var hasSuccessor = containers.Skip(index + 1).Any(later => later.Node == node);
            var process = ProcessOf(node, lines, hasSuccessor);
            History.Processes.Add(process);
            all.AddRange(lines.Select(line => (process, WithOwnTime(line))));
        }

        return all;
    }

    private ProcessHistory ProcessOf(string node, LogLine[] lines, bool hasSuccessor)
    {
        var (start, stopped) = (lines[0].At, TimeOf(lines, $"{node} has stopped"));
        var lostAt = TimeOf(_logs.Events.Where(line => line.At > start), $"volume-lost {node}");
        _files.TryAdd((node, lostAt), new FileHistory { LostAt = lostAt });
        var name = $"process {History.Processes.Count(earlier => earlier.Node == node) + 1} of {node}";
        var process = new ProcessHistory(name, node, start, _files[(node, lostAt)])
        {
            StoppingAt = TimeOf(lines, $"{node} is stopping"),
            EndedAt = hasSuccessor || stopped != Instant.Never ? lines[^1].At : Instant.Never,
            HasStoppedGracefully = stopped != Instant.Never,
        };

        process.Outages.Add((start, TimeOf(lines, $"{node} has joined the cluster")));
        foreach (var cut in _logs.Events.Where(line => line.Text == $"cut {node}"))
        {
            var healed = TimeOf(_logs.Events.Where(line => line.At > cut.At), $"healed {node}");
            var isDowned = start < cut.At && healed - cut.At > LongCut && process.EndedAt != Instant.Never;
            if (start < healed)
                process.Outages.Add((cut.At, isDowned ? Instant.Never : healed));
        }

        return process;

        static Instant TimeOf(IEnumerable<LogLine> lines, string text) =>
            lines.FirstOrDefault(line => line.Text == text)?.At ?? Instant.Never;
    }

    private void AddOrders(Instant until)
    {
        foreach (var (index, (at, answer)) in _logs.Orders.Index())
        {
            var order = JsonSerializer.Deserialize<Order>(answer, JsonSerializerOptions.Web)!;

            // A process prints its first line a moment after it has begun to take requests.
            var publisher = History.Processes.Find(process => process.Node == order.TakenBy && at <= process.EndedAt);
            if (publisher is null)
            {
                if (at < until)
                    History.RecordViolation(AllLogs, at, $"{order.TakenBy} has accepted order {order.Id}");

                continue;
            }

            var message = new MessageHistory(publisher, (ulong)index + 1, Topic, at) { IsAccepted = at < until };
            History.Messages.Add(_orders[order.Id] = message);
            _customers[message] = order.Customer.GetHashCode(StringComparison.Ordinal);
        }
    }

    private void OnLine(ProcessHistory process, LogLine line)
    {
        if (line.Text == $"{process.Node} has joined the cluster")
            OnJoined(process, line.At);
        else if (line.Text.StartsWith(nameof(SubscriptionGap), StringComparison.Ordinal))
            History.RecordViolation(NoGap, line.At, $"{process} reports {line.Text}");
        else if (Delivery().Match(line.Text) is { Success: true } delivery
            && _orders.TryGetValue(delivery.Groups["id"].Value, out var order))
            OnDelivery(process, order, isBill: delivery.Groups["verb"].Value == "bills", delivery.Groups["mark"].Success, line.At);
    }

    /// <summary>A subscription begins a moment after its node has joined. It is created only once, so a lost cursor is no excuse.</summary>
    private void OnJoined(ProcessHistory process, Instant at)
    {
        var since = at + (History.SettleTime / 2);
        if (!History.Processes.Exists(other => other.Outages[0].To < at))
            _billing.OnStartedWithoutCursor(process, at, hasWarned: true);

        _billing.OnBegun(process, since, at);
        JournalOf(process).OnBegun(process, since, at);
    }

    private void OnDelivery(ProcessHistory process, MessageHistory order, bool isBill, bool isMarked, Instant at)
    {
        (_bills, _marked) = (_bills + (isBill ? 1 : 0), _marked + (isMarked ? 1 : 0));
        if (!isBill && order.Publisher != process)
            order.Holders.Add((process, at));

        var checker = isBill ? _billing : JournalOf(process);
        checker.OnReceived(process, order, isMarked, at);
        checker.OnConfirmed(process, order, at);
    }

    private SubscriptionChecker JournalOf(ProcessHistory process) => _journals.GetValueOrDefault(process.Node)
        ?? (_journals[process.Node] = History.AddSubscription(SubscriptionKind.Named, $"the journal of {process.Node}", Topic));

    private sealed record Order(string Id, string Customer, string TakenBy);
}
