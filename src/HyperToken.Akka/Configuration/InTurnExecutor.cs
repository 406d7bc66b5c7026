using Akka.Configuration;
using Akka.Dispatch;

namespace HyperToken.Configuration;

/// <summary>
/// Runs actors on the thread pool in the order in which they were scheduled. Akka.NET's default executor runs the most recently scheduled
/// actor first: a broadcast then takes its longest path first, and uses up its hop limit before it reaches every peer.
/// </summary>
/// <remarks>Named in <c>reference.conf</c>, and created by Akka.NET.</remarks>
internal sealed class InTurnExecutor : ExecutorServiceConfigurator
{
    public InTurnExecutor(Config config, IDispatcherPrerequisites prerequisites)
        : base(config, prerequisites)
    {
    }

    public override ExecutorService Produce(string id) => new Service(id);

    private sealed class Service(string id) : ExecutorService(id)
    {
        public override void Execute(IRunnable run) => ThreadPool.UnsafeQueueUserWorkItem(run, preferLocal: false);

        /// <summary>Does nothing, because the thread pool belongs to the process.</summary>
        public override void Shutdown()
        {
        }
    }
}
