using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Tests.Handshake;

public sealed class DuplicateLinkTests
{
    private static readonly PeerId[] Ids = [.. new[] { PeerId.Derive(1, 0), PeerId.Derive(1, 1) }.Order()];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Peers_that_dial_each_other_should_keep_the_dial_of_the_smaller_id_whichever_opens_first(bool isOwnFirst)
    {
        Assert.True(KeepsOwnDial(Ids[0], new Contact(Ids[1])));
        Assert.False(KeepsOwnDial(Ids[1], new Contact(Ids[0])));

        bool KeepsOwnDial(PeerId self, Contact other) =>
            DuplicateLink.Decide(self, new(other, isOwnFirst), new(other, !isOwnFirst))
            == (isOwnFirst ? DuplicateLink.Verdict.Redundant : DuplicateLink.Verdict.Replaces);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void A_link_between_members_should_stay_whoever_has_dialled_and_whichever_opens_first(bool isOutbound, bool isOtherOutbound)
    {
        foreach (var (self, remote) in new[] { (Ids[0], new Contact(Ids[1])), (Ids[1], new Contact(Ids[0])) })
        {
            var betweenMembers = new DuplicateLink.Candidate(remote, isOutbound, IsBetweenMembers: true);
            var other = new DuplicateLink.Candidate(remote, isOtherOutbound);

            Assert.Equal(DuplicateLink.Verdict.Redundant, DuplicateLink.Decide(self, betweenMembers, other));
            Assert.Equal(DuplicateLink.Verdict.Replaces, DuplicateLink.Decide(self, other, betweenMembers));
        }
    }

    [Fact]
    public void A_peer_that_dials_again_should_replace_its_link_only_from_the_same_address()
    {
        var (here, elsewhere) = (new Contact(Ids[1], "ws://127.0.0.1:1"), new Contact(Ids[1], "ws://127.0.0.1:2"));

        Assert.Equal(DuplicateLink.Verdict.Replaces, DuplicateLink.Decide(Ids[0], new(here, false), new(here, false)));
        Assert.Equal(DuplicateLink.Verdict.DuplicateIdentity, DuplicateLink.Decide(Ids[0], new(here, false), new(elsewhere, false)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_process_that_has_moved_should_replace_its_link_whoever_has_dialled_that(bool wasOutbound)
    {
        var before = new Contact(Ids[1], "ws://192.168.1.2:1");

        var verdict = DuplicateLink.Decide(Ids[0], new(before, wasOutbound), new(before.MovedTo("ws://192.168.1.7:1"), false));

        Assert.Equal(DuplicateLink.Verdict.Replaces, verdict);
    }
}
