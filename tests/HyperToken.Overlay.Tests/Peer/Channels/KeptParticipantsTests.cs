using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Peer.Channels.Meeting;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Peer.Channels;

public sealed class KeptParticipantsTests
{
    private static readonly ChannelId Poker = ChannelId.Of("poker");
    private static readonly Contact Player = new(PeerId.Derive(1, 1));

    private readonly KeptParticipants _kept = new(PeerId.Derive(1, 0), new PeerCounters());

    [Fact]
    public void A_flood_of_new_ids_should_not_displace_an_earlier_participant()
    {
        var later = Instant.Zero + TimeSpan.FromMinutes(2);
        _kept.Add(Poker, [Player], KeptParticipants.Lifetime, Instant.Zero);

        _kept.Add(Poker, Enumerable.Range(0, 1_000).Select(i => new Contact(PeerId.Derive(2, (ulong)i))), KeptParticipants.Lifetime, later);

        Assert.Contains(Player, _kept.Of(Poker, later));
        Assert.Equal(VisitFrame.MaxParticipants, _kept.Of(Poker, later).Count());
    }

    [Fact]
    public void A_visitor_should_be_kept_for_no_longer_than_the_lifetime_whatever_it_asks()
    {
        _kept.Add(Poker, [Player], TimeSpan.FromDays(365), Instant.Zero);
        Assert.Equal(1, _kept.Count);

        _kept.Expire(Instant.Zero + KeptParticipants.Lifetime);

        Assert.Equal(0, _kept.Count);
    }
}
