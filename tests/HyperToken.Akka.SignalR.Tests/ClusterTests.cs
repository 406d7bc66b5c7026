namespace HyperToken.SignalR.Tests;

/// <summary>Three nodes that many tests share.</summary>
public sealed class ThreeNodes : IAsyncLifetime
{
    internal HubHost[] Nodes { get; private set; } = [];

    public async Task InitializeAsync() => Nodes = await HubHost.StartAsync(3);

    public Task DisposeAsync() => Task.WhenAll(Nodes.Select(node => node.DisposeAsync().AsTask()));
}

[CollectionDefinition(nameof(ThreeNodes))]
public sealed class SharedNodes : ICollectionFixture<ThreeNodes>;

/// <summary>Tests that take turns on the shared nodes. Their clients disconnect before the next test begins.</summary>
[Collection(nameof(ThreeNodes))]
public abstract class ClusterTests(ThreeNodes cluster) : IAsyncLifetime
{
    private readonly List<Visitor> _visitors = [];

    internal HubHost[] Nodes => cluster.Nodes;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_visitors.Select(visitor => visitor.DisposeAsync().AsTask()));

    internal async Task<Visitor> ConnectAsync(int node, string user = "", bool speaksMessagePack = false)
    {
        _visitors.Add(await Visitor.ConnectAsync(Nodes[node], user, speaksMessagePack));
        return _visitors[^1];
    }
}
