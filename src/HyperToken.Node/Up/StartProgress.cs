using System.Diagnostics;
using System.Globalization;

namespace HyperToken.Node.Up;

/// <summary>How many peers have joined so far. One thread reads it, many write it.</summary>
internal sealed class StartProgress(int peers)
{
    private readonly long _start = Stopwatch.GetTimestamp();
    private int _joined;

    /// <summary>Peers to start.</summary>
    public int Peers { get; } = peers;

    /// <summary>Peers that have finished their attempt to join, successfully or not.</summary>
    public int Joined => Volatile.Read(ref _joined);

    public TimeSpan Elapsed => Stopwatch.GetElapsedTime(_start);

    /// <summary>A remark for the progress line, saying what startup waits for after the joins; null for none.</summary>
    public string? Note { get; init; }

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"joining: {Joined} of {Peers} peers, {Elapsed.TotalSeconds:0} s{(Note is null ? "" : $"; {Note}")}");

    public void CountJoin() => Interlocked.Increment(ref _joined);
}
