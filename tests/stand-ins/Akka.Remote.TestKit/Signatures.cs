using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.TestKit;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using static Akka.Remote.Transport.ThrottleTransportAdapter;

// The signatures that our specs and the recipe use from the three packages of Akka.NET's multi-node kit. They serve only the compiler.
namespace Akka.Remote.TestKit
{
    public sealed class RoleName(string name)
    {
        public string Name => name;
    }

    public abstract class MultiNodeConfig
    {
        public Config CommonConfig
        {
            set => throw new NotSupportedException();
        }

        public bool TestTransport
        {
            set => throw new NotSupportedException();
        }

        public ImmutableList<RoleName> Roles => throw new NotSupportedException();

        public RoleName Role(string name) => throw new NotSupportedException();

        public void NodeConfig(IEnumerable<RoleName> roles, IEnumerable<Config> configs) => throw new NotSupportedException();
    }

    public abstract class MultiNodeSpec : TestKitBase
    {
        protected MultiNodeSpec(MultiNodeConfig config, Type type)
            : base(new XunitAssertions(), Config.Empty) => throw new NotSupportedException();

        public RoleName Myself => throw new NotSupportedException();

        public ImmutableList<RoleName> Roles => throw new NotSupportedException();

        protected abstract int InitialParticipantsValueFactory { get; }

        protected TestConductor TestConductor => throw new NotSupportedException();

        public void RunOn(Action thunk, params RoleName[] nodes) => throw new NotSupportedException();

        public Task RunOnAsync(Func<Task> thunkAsync, params RoleName[] nodes) => throw new NotSupportedException();

        public void EnterBarrier(params string[] name) => throw new NotSupportedException();

        public ActorPath Node(RoleName role) => throw new NotSupportedException();
    }

    public sealed class TestConductor
    {
        public Task<Done> Blackhole(RoleName node, RoleName target, Direction direction) => throw new NotSupportedException();

        public Task<Done> PassThrough(RoleName node, RoleName target, Direction direction) => throw new NotSupportedException();

        public Task<Done> Throttle(RoleName node, RoleName target, Direction direction, float rateMBit) =>
            throw new NotSupportedException();

        public Task<Done> Exit(RoleName node, int exitValue) => throw new NotSupportedException();
    }
}

namespace Akka.Cluster.TestKit
{
    public abstract class MultiNodeClusterSpec(MultiNodeConfig config, Type type) : MultiNodeSpec(config, type)
    {
        protected override int InitialParticipantsValueFactory => Roles.Count;

        public static Config ClusterConfig() => throw new NotSupportedException();

        public void AwaitClusterUp(params RoleName[] roles) => throw new NotSupportedException();
    }
}

namespace Akka.MultiNode.TestAdapter
{
    public sealed class MultiNodeFactAttribute : Xunit.FactAttribute
    {
        public MultiNodeFactAttribute() => Skip = "The stand-in for the kit runs no specs.";
    }
}
