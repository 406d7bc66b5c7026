using HyperToken.Overlay.Identity;
using HyperToken.Relay.Overlay;
using HyperToken.Simulation;

namespace HyperToken.Packages.Tests;

/// <summary>What users build on changes only on purpose. The other libraries have this test in their own projects.</summary>
public sealed class PublicApiTests
{
    /// <summary>The runtime gives no program an assembly of a lower version than it was compiled against, and 0.1 was the first.</summary>
    [Fact]
    public void Programs_compiled_against_any_earlier_version_should_load_the_libraries()
    {
        foreach (var type in new[] { typeof(PeerId), typeof(HyperTokenPeer), typeof(OverlayListener), typeof(GossipSimulator) })
            Assert.True(type.Assembly.GetName().Version >= new Version(0, 1, 0, 0), $"{type.Assembly.GetName()}");
    }

    [Fact]
    public void The_public_surface_of_the_relay_should_be_the_one_agreed_on() => ApprovedApi.Check(typeof(OverlayListener).Assembly);

    [Fact]
    public void The_public_surface_of_the_simulator_should_be_the_one_agreed_on() => ApprovedApi.Check(typeof(GossipSimulator).Assembly);
}
