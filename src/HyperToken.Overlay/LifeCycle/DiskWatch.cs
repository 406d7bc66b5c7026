namespace HyperToken.Overlay.LifeCycle;

/// <summary>
/// Tells whether a file or a folder can be written. The thread that uses the disk reports each operation. Any other thread may ask,
/// because a thread whose disk hangs cannot say so itself.
/// </summary>
/// <param name="content">The name of the content in metrics, such as <c>log</c>.</param>
/// <param name="path">The file or the folder.</param>
internal sealed class DiskWatch(string content, string path)
{
    /// <summary>An operation that takes this long counts as hanging. By then, other nodes have stopped waiting for this one.</summary>
    public static readonly TimeSpan HangTime = TimeSpan.FromSeconds(5);

    private long _busySinceMicros = Instant.Never.Micros;
    private volatile string? _failure;
    private volatile bool _isShared;

    public string Content => content;

    /// <summary>The cause of the latest failed write, or null if writes succeed again.</summary>
    public string? Failure
    {
        get => _failure;
        set => _failure = value;
    }

    /// <summary>Whether another node uses the same path.</summary>
    public bool IsShared
    {
        get => _isShared;
        set => _isShared = value;
    }

    /// <summary>Records that an operation runs until the result is disposed.</summary>
    public Operation Begin(Instant now)
    {
        Volatile.Write(ref _busySinceMicros, now.Micros);
        return new Operation(this);
    }

    public bool Hangs(Instant now) => HangsFor(HangTime, now);

    public bool HangsFor(TimeSpan time, Instant now) => now >= new Instant(Volatile.Read(ref _busySinceMicros)) + time;

    public DiskState StateAt(Instant now) => new(content, path, Hangs(now), Failure, IsShared);

    internal readonly struct Operation(DiskWatch watch) : IDisposable
    {
        public void Dispose() => Volatile.Write(ref watch._busySinceMicros, Instant.Never.Micros);
    }
}

/// <summary>A snapshot of a <see cref="DiskWatch"/>.</summary>
internal sealed record DiskState(string Content, string Path, bool Hangs, string? Failure, bool IsShared)
{
    public const string Log = "log", Rooms = "rooms";

    public bool IsFailing => Hangs || Failure is not null;

    /// <summary>A sentence that says what is wrong, or null.</summary>
    public string? Fault => Hangs ? $"The disk under {Path} has not responded for over {DiskWatch.HangTime.TotalSeconds} s."
        : Failure is not null ? $"{Path} cannot be written: {Failure.TrimEnd('.')}."
        : null;

    /// <summary>The warning for a path that <see cref="IsShared"/>.</summary>
    public string SharingWarning =>
        $"Another relay uses the folder {Path} too, so its rooms have only one copy on disk. Give each relay a folder of its own.";

    /// <summary>Only a log that hangs fails the probes, because the calls of its node would wait.</summary>
    public IEnumerable<Condition> Conditions()
    {
        if (IsFailing)
            yield return new Condition(ConditionSource.Disk, DescribeFailure(), BlocksReadiness: Content == Log && Hangs);
        if (IsShared)
            yield return new Condition(ConditionSource.Disk, SharingWarning, BlocksReadiness: false);
    }

    private string DescribeFailure() => this switch
    {
        { Content: Rooms } => $"It has changes of rooms only in memory, so do not stop it before they are saved. {Fault}",
        { Hangs: true } => $"{Fault} Publishing and subscriptions wait on this node. Repair the disk, or replace the node.",
        _ => $"Its message log cannot be written, so publishing fails. Free space on its disk; no restart is needed. {Failure}",
    };
}
