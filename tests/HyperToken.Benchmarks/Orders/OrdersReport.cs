using HyperToken.Benchmarks.Publishing;
using static HyperToken.Benchmarks.Orders.OrderSystem;

namespace HyperToken.Benchmarks.Orders;

/// <summary>The figures of all rounds, in the form that RESULTS.md has.</summary>
internal sealed class OrdersReport(OrdersOptions options)
{
    private const string Rate = "orders a second";
    private const string Delay = "median ms at 300 a second";
    private const string Tail = "p99 ms at that rate";
    private const string Peak = "most MiB of a node";
    private const string Start = "s of CPU time before the first order";

    private static readonly (string Row, OrderSystem Ours, OrderSystem Theirs)[] Compared =
    [
        (Rate, Memory, JetStream3),
        (Rate, Memory, JetStream3InMemory),
        (Rate, Files, JetStream3),
        (Rate, Plain, JetStream1),
        (Delay, Memory, JetStream3),
        (Delay, Files, JetStream3),
        (Tail, Files, JetStream3),
        (Peak, Memory, JetStream3),
        (Start, Files, JetStream3),
    ];

    private readonly Table _table = new($"{options.Nodes} nodes");

    /// <summary>Notes that are printed above the tables.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>Why systems could not be measured, or which have not billed what they accepted.</summary>
    public List<string> Faults { get; } = [];

    /// <summary>The ratios whose two systems were measured.</summary>
    public IEnumerable<Ratio> Ratios => Compared
        .Select(each => _table.RatioOf(each.Row, each.Ours.Column, each.Theirs.Column) is { } ratio
            ? ratio with
            {
                Name = $"{_table.Title}, {each.Ours.Column.Title} ÷ {each.Theirs.Column.Title}: {each.Row}",
                MoreIsBetter = each.Row == Rate,
            }
            : null)
        .OfType<Ratio>();

    public void AddStart(Contender system, TimeSpan cpuTime, double idlePercent)
    {
        _table.Add(Start, system, cpuTime.TotalSeconds);
        _table.Add("% of a core that a new, idle node takes", system, idlePercent);
    }

    public void AddRound(Contender system, OrderFigures steady, OrderFigures flood)
    {
        _table.Add(Rate, system, flood.PerSecond);
        _table.Add("µs of CPU time an order", system, flood.CpuMicros.Sum());
        _table.Add("of those, in the busiest process", system, flood.CpuMicros.Max());
        _table.Add("bytes on the wire an order", system, flood.Machine.WireBytes);
        _table.Add("packets an order", system, flood.Machine.Packets);
        _table.Add(Delay, system, steady.MedianDelay);
        _table.Add(Tail, system, steady.P99Delay);
        _table.Add("µs of CPU time at that rate", system, steady.CpuMicros.Sum());
        _table.Add("thread switches at that rate", system, steady.Machine.ThreadSwitches);
        _table.Add("packets at that rate", system, steady.Machine.Packets);
    }

    public void AddTotals(Contender system, double peakMiB, double? diskBytes, TimeSpan warmUp)
    {
        _table.Add(Peak, system, peakMiB);
        _table.Add("bytes on disks an order", system, diskBytes);
        _table.Add("s of CPU time until the JIT is quiet", system, warmUp.TotalSeconds);
    }

    public void Print()
    {
        Notes.ForEach(Console.WriteLine);
        Console.WriteLine($"\n{string.Join('\n', _table.Markdown([.. options.Systems.Select(system => system.Column)]))}");
        if (Ratios.Any())
            Console.WriteLine("\n| figure | ratio | worst round |\n|---|--:|--:|");
        foreach (var ratio in Ratios)
            Console.WriteLine(Table.Line([ratio.Name, Table.Cell(ratio.Median), Table.Cell(ratio.Worst)]));
        foreach (var fault in Faults)
            Console.WriteLine($"\nFAILED: {fault}");
    }
}
