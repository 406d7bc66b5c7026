using Akka.Actor;

[assembly: TestFramework("Akka.MultiNode.TestAdapter.MultiNodeTestFramework", "Akka.MultiNode.TestAdapter")]

namespace HyperToken.MultiNode.Kit;

/// <summary>Runs a spec under Akka.NET's kit.</summary>
public abstract class MultiNodeSpec(MultiNodeConfig config, Type spec) : Akka.Remote.TestKit.MultiNodeSpec(config, spec), IAsyncLifetime
{
    private readonly Dictionary<RoleName, ActorPath> _nodes = [];

    protected override int InitialParticipantsValueFactory => Roles.Count;

    /// <summary>Asks for all addresses now, because the kit does not answer while this node waits at a barrier.</summary>
    public Task InitializeAsync()
    {
        Roles.ForEach(role => _nodes.Add(role, base.Node(role)));
        return Task.CompletedTask;
    }

    /// <summary>A node that is done must stay, because others may still need its messages.</summary>
    public Task DisposeAsync() => EnterBarrierAsync("the end");

    protected new ActorPath Node(RoleName role) => _nodes[role];

    /// <summary>The kit's barrier blocks, so it gets a thread of its own.</summary>
    protected Task EnterBarrierAsync(string name) => Task.Factory.StartNew(() => EnterBarrier(name), TaskCreationOptions.LongRunning);
}
