using FsCheck.Xunit;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Kademlia;

[Properties(Arbitrary = [typeof(OverlayArbitraries)], Replay = FixedSeed.Replay, MaxTest = 300, EndSize = 200)]
public sealed class CandidateListTests
{
    [Property]
    public void It_should_keep_the_closest_contacts_once_and_in_order(PeerId target, PeerId[] ids, byte limit)
    {
        var list = new CandidateList(target, capacity: 0);
        foreach (var id in ids)
            list.Add(new Contact(id), depth: 0, limit);

        var expected = ids.Distinct().OrderBy(id => Ids.Number(target.DistanceTo(id))).Take(limit).ToList();
        Assert.Equal(expected, list.ContactsIn(CandidateState.Unqueried).Select(contact => contact.Id));
        Assert.Equal(ids.Select(id => expected.IndexOf(id)), ids.Select(id => list.IndexOf(id)));
    }

    [Fact]
    public void A_queried_contact_should_not_make_room_for_a_closer_one()
    {
        var target = Ids.Of(0);
        Contact[] byDistance = [.. Ids.Peers(3).OrderBy(contact => target.DistanceTo(contact.Id))];
        var list = new CandidateList(target, capacity: 2);
        list.Add(byDistance[1], depth: 0, limit: 2);
        list.Add(byDistance[2], depth: 0, limit: 2);
        list[1].State = CandidateState.InFlight;

        list.Add(byDistance[0], depth: 1, limit: 2);

        Assert.Equal([byDistance[0], byDistance[2]], list.All.ToArray().Select(candidate => candidate.Contact));
    }
}
