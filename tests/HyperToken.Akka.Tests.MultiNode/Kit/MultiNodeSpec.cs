using Akka.Actor;
using Akka.TestKit;
using Akka.TestKit.Xunit2;

namespace HyperToken.MultiNode.Kit;

/// <summary>
/// One node of a spec that runs in several processes. All of them run the same method: <see cref="RunOn"/> says who does what, and nobody
/// passes a barrier before all are there.
/// </summary>
/// <remarks>
/// The API follows Akka.NET's multi-node test kit, which not everybody who builds this project can get. <c>-p:AkkaMultiNode=true</c>
/// replaces this kit with that one.
/// </remarks>
public abstract class MultiNodeSpec : TestKitBase
{
    private readonly IReadOnlyList<Address> _addresses;

    /// <param name="config">The nodes.</param>
    /// <param name="spec">The spec, which gives the actor system its name.</param>
    protected MultiNodeSpec(MultiNodeConfig config, Type spec)
        : base(
            new XunitAssertions(),
            ActorSystem.Create(spec.Name, config.Of(config.Roles[ConductorClient.Current.Index])),
            testActorName: null)
    {
        Roles = config.Roles;
        TestConductor = new TestConductor(Roles, ConductorClient.Current, Sys);
        _addresses = TestConductor.Start();
    }

    /// <summary>All nodes.</summary>
    public IReadOnlyList<RoleName> Roles { get; }

    /// <summary>This node.</summary>
    public RoleName Myself => Roles[ConductorClient.Current.Index];

    /// <summary>Cuts links between nodes, and ends nodes.</summary>
    protected TestConductor TestConductor { get; }

    /// <summary>Runs an action on the given nodes only.</summary>
    public void RunOn(Action thunk, params RoleName[] nodes)
    {
        if (nodes.Contains(Myself))
            thunk();
    }

    /// <summary>Runs an action on the given nodes only.</summary>
    public Task RunOnAsync(Func<Task> thunk, params RoleName[] nodes) => nodes.Contains(Myself) ? thunk() : Task.CompletedTask;

    /// <summary>Waits until all nodes have reached the same barrier.</summary>
    public Task EnterBarrierAsync(string name) => TestConductor.EnterAsync(name);

    /// <summary>Waits until all nodes have reached the same barrier.</summary>
    public void EnterBarrier(string name) => EnterBarrierAsync(name).GetAwaiter().GetResult();

    /// <summary>Returns the root actor path of a node.</summary>
    public ActorPath Node(RoleName role) => new RootActorPath(_addresses[Roles.ToList().IndexOf(role)]);
}
