namespace HyperToken.Benchmarks.Publishing;

/// <summary>A publishing workload. By default, one caller on the first node awaits each call.</summary>
/// <param name="Name">Its name on the command line.</param>
/// <param name="Title">The heading of its rows.</param>
internal sealed record Case(string Name, string Title)
{
    public static readonly Case Batches = new("batches", "256 bytes, batches of 64") { Batch = 64 };

    public static readonly IReadOnlyList<Case> All =
    [
        new("awaited", "256 bytes, awaited, after a quiet period") { FollowsQuiet = true },
        new("busy", "256 bytes, awaited, after a busy period") { FollowsBusy = true },
        new("callers", "256 bytes, four callers") { Callers = 4 },
        Batches,
        new("all", "256 bytes, all nodes publish") { AllPublish = true },
        new("400b", "400 bytes, awaited") { Bytes = 400 },
        new("record", "a record, awaited") { IsRecord = true },
        new("16kb", "16 KB, awaited") { Bytes = 16_384 },
        new("24kb", "24 KB, awaited") { Bytes = 24_576 },
        new("delay", "256 bytes, 1,000 a second") { PerSecond = 1_000 },

        // A mebibyte and its headers would exceed the default limit of NATS.
        new("1mb", "1 MB, awaited") { Bytes = 1_000_000, ComesLast = true },
    ];

    public int Bytes { get; private init; } = 256;

    public bool IsRecord { get; private init; }

    public int Callers { get; private init; } = 1;

    /// <summary>How many calls a caller makes before it awaits them.</summary>
    public int Batch { get; private init; } = 1;

    public bool AllPublish { get; private init; }

    /// <summary>A fixed rate at which latency is measured, or null to publish as fast as possible.</summary>
    public int? PerSecond { get; private init; }

    public bool FollowsQuiet { get; private init; }

    public bool FollowsBusy { get; private init; }

    /// <summary>Whether the case runs after peak memory has been read. This is necessary if not every system supports the case.</summary>
    public bool ComesLast { get; private init; }

    public static Case? Named(string name) => All.FirstOrDefault(load => load.Name == name);
}
