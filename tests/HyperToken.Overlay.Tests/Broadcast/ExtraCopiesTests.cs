using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Broadcast.Tree;

namespace HyperToken.Overlay.Tests.Broadcast;

public sealed class ExtraCopiesTests
{
    private static readonly Contact Parent = TreeTables.InBucket(255, 1)[0];
    private static readonly Contact[] Contacts = TreeTables.InBucket(250, 6);
    private readonly TreeRig _rig = new(Contacts, new TreeSettings { ExtraCopies = 4 });

    [Theory]
    [InlineData(10, false, 0, 4)]
    [InlineData(3_000, false, 0, 0)]
    [InlineData(10, true, 0, 0)]
    [InlineData(10, false, 2, 0)]
    public void Only_small_uncounted_and_new_messages_should_get_extra_copies(int bytes, bool wantsReach, byte age, int copies)
    {
        _rig.Receive(Parent, _rig.Body(Parent.Id, bytes), height: 0, wantsReach: wantsReach, age: age);

        Assert.Equal(copies, _rig.TakePayloads().Count);
    }

    [Fact]
    public void An_extra_copy_should_open_no_link()
    {
        Array.ForEach(Contacts, contact => _rig.Neighbours.OnLinkClosed(contact.Id));

        _rig.Receive(Parent, _rig.Body(Parent.Id), height: 0);

        Assert.Empty(_rig.TakePayloads());
    }

    [Fact]
    public void The_tree_should_still_carry_a_payload_that_an_extra_copy_has_overtaken()
    {
        var body = _rig.Body(Parent.Id);
        _rig.Receive(Contacts[0], body, height: 0, BroadcastPlan.Epidemic, timeToLive: 0);
        Assert.Equal(4, _rig.TakePayloads().Count);

        _rig.Receive(Parent, body, height: 255);

        Assert.Equal(Contacts.Select(_ => BroadcastPlan.Tree), _rig.TakePayloads().Select(sent => sent.Frame.Header.Plan));
    }
}
