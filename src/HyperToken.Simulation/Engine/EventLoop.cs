using System.Diagnostics;
using System.Runtime.ExceptionServices;
using HyperToken.Overlay;

namespace HyperToken.Simulation.Engine;

/// <summary>
/// Advances each <see cref="Worker"/> through virtual time, in short steps called windows. No frame arrives in the window in which it was
/// sent, so the workers are independent within a window. Between windows they pause, and the simulation evaluates the state.
/// </summary>
internal sealed class EventLoop
{
    private readonly Worker[] _workers;
    private readonly long _windowMicros;
    private readonly Stopwatch _clock = new();
    private long _window;

    /// <summary>Creates a loop that starts at time zero.</summary>
    public EventLoop(Worker[] workers, long windowMicros)
    {
        _workers = workers;
        _windowMicros = windowMicros;
    }

    /// <summary>The start of the next window. Newly scheduled events happen then or later.</summary>
    public Instant Now => new(_window * _windowMicros);

    /// <summary>The real time spent on processing events.</summary>
    public TimeSpan Elapsed => _clock.Elapsed;

    /// <summary>Returns the number of simulations that currently share the cores. The loop uses its share of them.</summary>
    public Func<int> ConcurrentRuns { get; set; } = static () => 1;

    private int Threads => Math.Max(1, _workers.Length / ConcurrentRuns());

    /// <summary>Sets a later start time. Call this before scheduling anything.</summary>
    public void StartAt(Instant time)
    {
        _window = (time.Micros + _windowMicros - 1) / _windowMicros;

        // A peer may send as it starts, before any event has told its worker the time.
        foreach (var worker in _workers)
            worker.Now = Now;
    }

    /// <summary>Processes windows until the condition holds. It is checked between windows.</summary>
    public void RunUntil(Func<bool> isOver)
    {
        _clock.Start();
        try
        {
            for (var isDone = isOver(); !isDone;)
            {
                // Start over with another number of threads whenever this loop's share of the cores changes.
                var threads = Threads;
                if (threads == 1)
                    RunSingleThreaded(() => (isDone = isOver()) || Threads != threads);
                else
                    RunInParallel(threads, () => (isDone = isOver()) || Threads != threads);
            }
        }
        finally
        {
            _clock.Stop();
        }
    }

    private static InvalidOperationException Defect(Exception thrown) =>
        new("A simulated peer failed. This is a defect of the protocol or of the simulator.", thrown);

    private void RunSingleThreaded(Func<bool> isOver)
    {
        do
        {
            Prepare();
            try
            {
                Process(thread: 0, threads: 1);
            }
            catch (Exception defect)
            {
                throw Defect(defect);
            }

            _window++;
        }
        while (!isOver());
    }

    private void RunInParallel(int count, Func<bool> isOver)
    {
        var isDone = false;
        Exception? defect = null;
        ExceptionDispatchInfo? conditionFailure = null;
        Prepare();
        using var barrier = new Barrier(count, _ =>
        {
            _window++;
            isDone = defect is not null || IsOver();
            if (!isDone)
                Prepare();
        });

        var threads = Enumerable.Range(1, count - 1)
            .Select(number => new Thread(() => Work(number)) { IsBackground = true, Name = "simulation" })
            .ToArray();
        foreach (var thread in threads)
            thread.Start();

        Work(0);
        foreach (var thread in threads)
            thread.Join();

        conditionFailure?.Throw();
        if (defect is not null)
            throw Defect(defect);

        // The last thread to finish a window evaluates the condition. An exception from it must reach the caller's thread.
        bool IsOver()
        {
            try
            {
                return isOver();
            }
            catch (Exception thrown)
            {
                conditionFailure = ExceptionDispatchInfo.Capture(thrown);
                return true;
            }
        }

        void Work(int number)
        {
            while (!Volatile.Read(ref isDone))
            {
                try
                {
                    Process(number, count);
                }
                catch (Exception thrown)
                {
                    Interlocked.CompareExchange(ref defect, thrown, null);
                }

                barrier.SignalAndWait();
            }
        }
    }

    private void Process(int thread, int threads)
    {
        for (var i = thread; i < _workers.Length; i += threads)
            _workers[i].Process();
    }

    private void Prepare()
    {
        for (var i = 0; i < _workers.Length; i++)
            _workers[i].Prepare(_window, _workers, i);
    }
}
