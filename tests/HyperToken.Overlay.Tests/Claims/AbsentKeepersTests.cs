using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Claims;

public sealed class AbsentKeepersTests
{
    private readonly AbsentKeepers _absent = new(Ids.Peer(0).Id);

    /// <summary>Otherwise the leaves on one side of a partition would form a network that knows no claim, and give verdicts.</summary>
    [Fact]
    public void A_leaf_that_is_elected_should_count_its_vanished_supernodes_for_ten_minutes()
    {
        Publish(PeerRole.Leaf, Ids.Peer(1), Ids.Peer(2));
        Publish(PeerRole.Leaf, Ids.Peer(2));
        Publish(PeerRole.Leaf);
        Publish(PeerRole.Supernode);

        Assert.Equal([Ids.Peer(1).Id, Ids.Peer(2).Id], _absent.At(Make.At(599)));
        Assert.Empty(_absent.At(Make.At(600)));
    }

    [Fact]
    public void A_leaf_that_is_invited_should_not_count_the_supernodes_that_it_has_left()
    {
        Publish(PeerRole.Leaf, Ids.Peer(1));
        Publish(PeerRole.Leaf, Ids.Peer(2));
        Publish(PeerRole.Supernode);

        Assert.Empty(_absent.At(Instant.Zero));
    }

    private void Publish(PeerRole role, params Contact[] supernodes) =>
        _absent.OnSignal(new RolePublished(new RoleSnapshot(role, supernodes, [], [])), Instant.Zero);
}
