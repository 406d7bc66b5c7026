using System.ComponentModel;
using HyperToken.Overlay.Peer;
using HyperToken.Tests.Shared;

namespace HyperToken.Overlay.Tests;

/// <summary>The public API changes only on purpose.</summary>
public sealed class PublicApiTests
{
    [Fact]
    public void The_public_surface_should_be_the_one_agreed_on() => ApprovedApi.Check(typeof(PeerWiring).Assembly);

    [Fact]
    public void An_editor_should_offer_at_most_50_types() => Assert.InRange(
        typeof(PeerWiring).Assembly.ExportedTypes.Count(type =>
            !type.IsNested && !type.IsDefined(typeof(EditorBrowsableAttribute), inherit: false)), 1, 50);
}
