using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;

namespace HyperToken.TopicHosts;

/// <summary>
/// Gives each log with a file a thread of its own, because a commit blocks. The thread of Akka.NET's pinned dispatcher spins after each
/// message, and at a few hundred messages a second mostly in vain.
/// </summary>
internal sealed class FileDispatcher(IDispatcherPrerequisites prerequisites) : MessageDispatcherConfigurator(Config.Empty, prerequisites)
{
    private const string Id = "hypertoken-log";

    private static readonly TimeSpan ShutdownDelay = TimeSpan.FromSeconds(1);

    /// <summary>Makes the dispatcher known to an actor system, unless it is, and returns its name.</summary>
    public static string RegisterWith(ActorSystem system)
    {
        system.Dispatchers.RegisterConfigurator(Id, new FileDispatcher(system.Dispatchers.Prerequisites));
        return Id;
    }

    public override MessageDispatcher Dispatcher() =>
        new PinnedDispatcher(this, Id, throughput: int.MaxValue, throughputDeadlineTime: null, new Factory(), ShutdownDelay);

    private sealed class Factory : ExecutorServiceFactory
    {
        public override ExecutorService Produce(string id) => new SleepingThread(id);
    }

    private sealed class SleepingThread(string id) : ExecutorService(id)
    {
        /// <summary>A running log has work every second, so only the thread of a stopped one ends.</summary>
        private static readonly TimeSpan MaxIdleTime = TimeSpan.FromSeconds(5);

        private readonly Queue<IRunnable> _work = [];
        private bool _isRunning;

        public override void Execute(IRunnable run)
        {
            lock (_work)
            {
                _work.Enqueue(run);
                if (_isRunning)
                    Monitor.Pulse(_work);
                else
                    new Thread(Run) { Name = Id, IsBackground = true }.UnsafeStart();

                _isRunning = true;
            }
        }

        /// <summary>Does nothing, because the thread ends by itself.</summary>
        public override void Shutdown()
        {
        }

        private void Run()
        {
            while (Take() is { } next)
                next.Run();
        }

        private IRunnable? Take()
        {
            lock (_work)
            {
                if (_work.Count == 0)
                    Monitor.Wait(_work, MaxIdleTime);

                _isRunning = _work.TryDequeue(out var next);
                return next;
            }
        }
    }
}
