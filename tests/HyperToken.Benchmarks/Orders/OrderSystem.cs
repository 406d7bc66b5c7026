using HyperToken.Benchmarks.Publishing;

namespace HyperToken.Benchmarks.Orders;

/// <summary>A way to get orders billed.</summary>
/// <param name="Column">Its name on the command line, and the heading of its column.</param>
internal sealed record OrderSystem(Contender Column)
{
    public static readonly OrderSystem Plain = new(new Contender("plain", "not durable"));
    public static readonly OrderSystem Memory = new(new Contender("memory", "durable in memory")) { IsDurable = true };
    public static readonly OrderSystem Ordered = Memory with { Column = new("ordered", "in memory, `OrderBy`"), IsOrdered = true };
    public static readonly OrderSystem Hyperion = Memory with { Column = new("hyperion", "in memory, Hyperion"), HasHyperion = true };
    public static readonly OrderSystem Files = Memory with { Column = new("files", "files, `sync = off`"), Sync = "off" };
    public static readonly OrderSystem Fsync = Memory with { Column = new("fsync", "files, `fsync`"), Sync = "on" };
    public static readonly OrderSystem JetStream1 = new(new Contender("jetstream1", "JetStream, 1 replica")) { Servers = 1 };
    public static readonly OrderSystem JetStream3 = new(new Contender("jetstream3", "JetStream, 3 replicas")) { Servers = 3 };
    public static readonly OrderSystem JetStream3InMemory = JetStream3 with { Column = new("jetstream3-memory", "JetStream, 3 in memory") };

    public static readonly IReadOnlyList<OrderSystem> All =
        [Plain, JetStream1, Memory, JetStream3InMemory, Files, JetStream3, Fsync, Ordered, Hyperion];

    public bool IsDurable { get; private init; }

    public bool IsOrdered { get; private init; }

    public bool HasHyperion { get; private init; }

    /// <summary>The value of <c>log.sync</c>, or null without log files.</summary>
    public string? Sync { get; private init; }

    /// <summary>The number of NATS servers, each with a replica. HyperToken has none.</summary>
    public int Servers { get; private init; }

    public bool HasFiles => Sync is not null || this == JetStream3;

    public static OrderSystem? Named(string name) => All.FirstOrDefault(system => system.Column.Name == name);
}
