using System.ComponentModel;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Tests;

public sealed class PublicApiTests
{
    [Fact]
    public void An_editor_should_offer_at_most_50_types() => Assert.InRange(
        typeof(PeerWiring).Assembly.ExportedTypes.Count(type =>
            !type.IsNested && !type.IsDefined(typeof(EditorBrowsableAttribute), inherit: false)), 1, 50);
}
