using System.Collections.Concurrent;
using System.Diagnostics;

namespace HyperToken.Benchmarks.Groups;

/// <summary>
/// The job handler of one member, the same for all systems. A job is 256 bytes that begin with its number and its duration in ms.
/// </summary>
internal sealed class Jobs
{
    public const int Bytes = 256;

    private const int MillisBetweenProgress = 5000;

    private readonly ConcurrentQueue<Handled> _handled = [];
    private volatile TaskCompletionSource? _gate;

    public int Count => _handled.Count;

    public static byte[] Create(int number, int millis)
    {
        var job = new byte[Bytes];
        BitConverter.TryWriteBytes(job, number);
        BitConverter.TryWriteBytes(job.AsSpan(sizeof(int)), millis);
        return job;
    }

    /// <summary>Makes the handlers wait, so that a backlog builds up while all members stay subscribed.</summary>
    public void Hold() => _gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Release() => _gate?.TrySetResult();

    /// <summary>Returns the jobs that were handled since the last call.</summary>
    public List<Handled> Take()
    {
        List<Handled> taken = [];
        while (_handled.TryDequeue(out var handled))
            taken.Add(handled);

        return taken;
    }

    /// <param name="job">The job.</param>
    /// <param name="message">Receives progress reports during a long job. JetStream gets only empty jobs, and passes null.</param>
    public async Task HandleAsync(byte[] job, Confirmable? message)
    {
        if (_gate is { } gate)
            await gate.Task;

        var began = Stopwatch.GetTimestamp();
        for (var left = BitConverter.ToInt32(job, sizeof(int)); left > 0; left -= MillisBetweenProgress)
        {
            await Task.Delay(Math.Min(left, MillisBetweenProgress));
            if (left > MillisBetweenProgress)
                message?.InProgress();
        }

        _handled.Enqueue(new Handled(BitConverter.ToInt32(job), began, Stopwatch.GetTimestamp()));
    }
}

/// <summary>One run of a handler. The times are those of <see cref="Stopwatch"/>, which all processes of a machine share.</summary>
internal readonly record struct Handled(int Number, long Began, long Ended);
