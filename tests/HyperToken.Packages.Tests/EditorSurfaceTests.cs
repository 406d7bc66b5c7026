using System.ComponentModel;
using System.Reflection;
using HyperToken.Simulation;
using HyperToken.Topics;

namespace HyperToken.Packages.Tests;

/// <summary>Editors offer what the manual teaches. Other types are public only because a shown member needs them.</summary>
public sealed class EditorSurfaceTests
{
    [Theory]
    [InlineData(typeof(ITopics))]
    [InlineData(typeof(HyperTokenTopics))]
    public void Topics_should_offer_to_publish_to_handle_and_to_subscribe_an_actor(Type topics)
    {
        var methods = topics.GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly);

        Assert.Equal(["HandleAsync", "PublishAsync", "SubscribeAsync"], Offered(methods.Where(method => !method.IsSpecialName)));
    }

    [Theory]
    [InlineData("HyperToken.Inspection", "InspectionException NetworkQuery PeerQueries")]
    [InlineData("HyperToken.Links", "")]
    [InlineData("HyperToken.Seeds", "ISeedSource SeedException SeedFailed SeedKeeper SeedOptions SeedSource")]
    [InlineData("HyperToken.Simulation.Results", "SimulationResult")]
    public void A_namespace_should_hide_its_plumbing(string name, string offered)
    {
        var types = new[] { typeof(ITopics), typeof(GossipSimulator) }
            .SelectMany(type => type.Assembly.ExportedTypes)
            .Where(type => type.Namespace == name && !type.IsNested)
            .ToList();

        Assert.NotEmpty(types);
        Assert.Equal(offered, string.Join(' ', Offered(types)));
    }

    private static IEnumerable<string> Offered(IEnumerable<MemberInfo> members) => members
        .Where(member => member.GetCustomAttribute<EditorBrowsableAttribute>()?.State != EditorBrowsableState.Never)
        .Select(member => member.Name)
        .Distinct()
        .Order(StringComparer.Ordinal);
}
