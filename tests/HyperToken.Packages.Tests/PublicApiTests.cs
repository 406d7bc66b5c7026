using System.Reflection;

namespace HyperToken.Packages.Tests;

/// <summary>The API that users build on changes only on purpose. The library for pbm has this test in its own project.</summary>
public sealed class PublicApiTests
{
    public static TheoryData<string> Libraries =>
    [
        "HyperToken.Overlay", "HyperToken.Simulation", "HyperToken.Relay", "HyperToken.Akka", "HyperToken.Akka.Cluster",
        "HyperToken.Akka.Discovery", "HyperToken.Akka.FusionCache", "HyperToken.Akka.Hyperion", "HyperToken.Akka.SignalR",
        "HyperToken.Listeners", "HyperToken.Peer", "HyperToken.Rooms",
    ];

    /// <summary>The runtime gives no program an assembly of a lower version than it was compiled against, and 0.1 was the first.</summary>
    [Theory]
    [MemberData(nameof(Libraries))]
    public void Programs_compiled_against_any_earlier_version_should_load_the_library(string library) =>
        Assert.True(Assembly.Load(library).GetName().Version >= new Version(0, 1, 0, 0));

    [Theory]
    [MemberData(nameof(Libraries))]
    public void The_public_surface_should_be_the_one_agreed_on(string library) => ApprovedApi.Check(Assembly.Load(library));
}
