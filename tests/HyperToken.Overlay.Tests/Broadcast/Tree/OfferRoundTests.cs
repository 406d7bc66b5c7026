using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Broadcast.Tree;

public sealed class OfferRoundTests
{
    private static readonly Contact[] Contacts = Ids.Peers(4);
    private readonly OfferRound _round = new();

    public OfferRoundTests() => _round.Begin(Instant.Zero);

    [Fact]
    public void Offers_should_be_pending_until_they_are_answered()
    {
        Ask(0, 1, 2);
        Assert.Equal(3, _round.Pending);
        Assert.Equal(1, _round.RecordResponse(Contacts[1], OfferRound.Response.Want));
        Assert.Equal(2, _round.Pending);
        Assert.Equal(Contacts[1], _round.First(OfferRound.Response.Want));
        Assert.Null(_round.First(OfferRound.Response.ServesPart));
    }

    [Fact]
    public void Only_the_first_answer_of_those_asked_in_the_round_should_count()
    {
        Ask(0, 1);
        Assert.Equal(0, _round.RecordResponse(Contacts[3], OfferRound.Response.Want));
        _round.RecordResponse(Contacts[0], OfferRound.Response.ServesPart);
        Assert.Equal(0, _round.RecordResponse(Contacts[0], OfferRound.Response.Want));

        _round.Begin(new Instant(5));
        Assert.Equal(0, _round.RecordResponse(Contacts[1], OfferRound.Response.Want));
        Assert.Equal((0, new Instant(5)), (_round.Pending, _round.StartedAt));
        Assert.Null(_round.First(OfferRound.Response.ServesPart));
    }

    [Fact]
    public void The_tries_of_all_rounds_should_count()
    {
        Ask(0, 1);
        _round.Begin(new Instant(5));
        Ask(0);
        Assert.Equal((2, 1, 0), (_round.TriesOf(Contacts[0]), _round.TriesOf(Contacts[1]), _round.TriesOf(Contacts[2])));
        Assert.Equal((true, false), (_round.IsInRound(Contacts[0]), _round.IsInRound(Contacts[1])));
        Assert.Equal(2, _round.RecordResponse(Contacts[0], OfferRound.Response.Want));
    }

    [Fact]
    public void Counting_responses_should_skip_the_excluded_contact()
    {
        Ask(0, 1, 2);
        foreach (var contact in Contacts[..3])
            _round.RecordResponse(contact, OfferRound.Response.Want);

        Assert.Equal(2, _round.Count(OfferRound.Response.Want, except: Contacts[0]));
        Assert.Equal(3, _round.Count(OfferRound.Response.Want, except: null));
        Assert.Equal(0, _round.Count(OfferRound.Response.ServesPart, except: null));
    }

    [Fact]
    public void An_unreachable_contact_should_not_be_pending_and_should_have_no_tries_left()
    {
        Ask(0, 1);
        _round.MarkUnreachable(Contacts[0]);
        _round.MarkUnreachable(Contacts[3]);
        Assert.Equal((1, byte.MaxValue, 0), (_round.Pending, _round.TriesOf(Contacts[0]), _round.TriesOf(Contacts[3])));
    }

    private void Ask(params int[] indexes)
    {
        foreach (var index in indexes)
            _round.RecordOffer(Contacts[index]);
    }
}
