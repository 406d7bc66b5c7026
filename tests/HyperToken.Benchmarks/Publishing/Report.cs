namespace HyperToken.Benchmarks.Publishing;

/// <summary>The figures of all rounds.</summary>
internal sealed class Report(IReadOnlyList<Contender> systems)
{
    private readonly Table _rate = new("deliveries a second", moreIsBetter: true);
    private readonly Table _delay = new("ms of delay at 1,000 a second");
    private readonly Table _tail = new("ms of delay that 1 % exceed", isMain: false);
    private readonly Table _cpu = new("µs of CPU time a delivery");
    private readonly Table _publishers = new("bytes a delivery that publishers allocate", isMain: false);
    private readonly Table _subscribers = new("bytes a delivery that subscribers allocate", isMain: false);
    private readonly Table _memory = new("MiB of memory");
    private readonly Table _warmUp = new("s of CPU time until the JIT is quiet", isMain: false);

    public IReadOnlyList<Contender> Systems => systems;

    /// <summary>Notes that are printed above the tables.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>Descriptions of missing or duplicate messages.</summary>
    public List<string> Faults { get; } = [];

    public IEnumerable<Table> Tables =>
        new[] { _rate, _delay, _tail, _cpu, _publishers, _subscribers, _memory, _warmUp }.Where(table => !table.IsEmpty);

    public void Add(Case load, Contender system, Figures figures)
    {
        _rate.Add(load.Title, system, load.PerSecond is null ? figures.PerSecond : null);
        _delay.Add("median", system, figures.Delay(50));
        _tail.Add("99th percentile", system, figures.Delay(99));
        _cpu.Add(load.Title, system, figures.CpuMicros);
        _publishers.Add(load.Title, system, figures.AllocatedByPublishers);
        _subscribers.Add(load.Title, system, figures.AllocatedBySubscribers);
    }

    public void AddPeak(Contender system, double mebibytes) => _memory.Add("most of a node, without 1 MB", system, mebibytes);

    public void AddWarmUp(Contender system, TimeSpan cpuTime) => _warmUp.Add("all processes, under load", system, cpuTime.TotalSeconds);

    public void Print()
    {
        Notes.ForEach(Console.WriteLine);
        foreach (var table in Tables)
            Console.WriteLine($"\n{string.Join('\n', table.Markdown(systems))}");
        foreach (var fault in Faults)
            Console.WriteLine($"\nFAILED: {fault}");
    }
}
