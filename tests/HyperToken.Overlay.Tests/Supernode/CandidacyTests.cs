using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Supernode;

public sealed class CandidacyTests
{
    private readonly Candidacy _candidacy = new([Ids.Peer(0), Ids.Peer(1), Ids.Peer(2)], Instant.Zero);

    [Fact]
    public void A_candidacy_should_need_more_votes_for_than_against()
    {
        Assert.False(_candidacy.IsConfirmed);
        _candidacy.RecordVote(Ids.Peer(0).Id, isConfirmed: true);
        Assert.True(_candidacy.IsConfirmed);
        _candidacy.RecordVote(Ids.Peer(1).Id, isConfirmed: false);
        Assert.False(_candidacy.IsConfirmed);
        Assert.False(_candidacy.HasAllVotes);
        _candidacy.RecordVote(Ids.Peer(2).Id, isConfirmed: true);
        Assert.True(_candidacy is { IsConfirmed: true, HasAllVotes: true });
    }

    [Fact]
    public void Duplicate_and_unsolicited_votes_should_not_count()
    {
        _candidacy.RecordVote(Ids.Peer(0).Id, isConfirmed: false);
        _candidacy.RecordVote(Ids.Peer(1).Id, isConfirmed: true);
        _candidacy.RecordVote(Ids.Peer(1).Id, isConfirmed: true);
        _candidacy.RecordVote(Ids.Peer(9).Id, isConfirmed: true);
        Assert.False(_candidacy.IsConfirmed);
    }
}
