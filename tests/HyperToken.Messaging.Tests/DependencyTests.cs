using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Topics;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Messaging.Tests;

/// <summary>Dependencies point one way: a namespace uses only its own layer and those below.</summary>
public sealed class DependencyTests
{
    /// <summary>The lowest layer comes first. The project's own namespace has the node that connects the log and the topics.</summary>
    private static readonly string[] Layers =
        ["Wire", "Hosting", "Payloads", "Status", "Handlers", "Log", "Topics", "Messaging", "Subscribers"];

    [Fact]
    public void Lower_layers_should_know_only_the_setup_and_what_a_job_carries()
    {
        var upward = TypeUse.In(typeof(Job).Assembly).Where(use => LayerOf(use.User) < LayerOf(use.Used));

        Assert.Equal([nameof(LogGap), nameof(MemberLease), nameof(NodeSetup)], upward.Select(use => use.Used.Name).Distinct().Order());
    }

    [Fact]
    public void No_type_should_be_public() => Assert.Empty(typeof(Job).Assembly.GetExportedTypes());

    private static int LayerOf(Type type) => Layers.Index().Single(layer => type.Namespace!.Split('.')[^1] == layer.Item).Index;
}
