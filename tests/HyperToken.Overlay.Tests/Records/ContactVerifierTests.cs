using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Records;

/// <summary>The contacts that a peer on a network accepts from others.</summary>
public sealed class ContactVerifierTests : IDisposable
{
    private readonly PeerCounters _counters = new();
    private readonly KeyPair _victim = KeyPair.Generate();
    private readonly KeyPair _teller = KeyPair.Generate();
    private readonly ContactVerifier _told;

    public ContactVerifierTests() => _told = new ContactVerifier(_counters);

    private Contact Teller => Contact.Sign(_teller, "ws://teller/overlay");

    public void Dispose()
    {
        _victim.Dispose();
        _teller.Dispose();
    }

    [Fact]
    public void A_forged_contact_should_cost_its_sender_the_link_whatever_frame_it_is_in()
    {
        var forged = Forged(Contact.Sign(_victim, "ws://victim/overlay", sequence: 1), sequence: 2);
        Frame[] frames =
        [
            new FindNodeReplyFrame(1, [Teller, forged]),
            new FindRecordReplyFrame(1, null, [forged]),
            new RegisteredFrame(RegisterOutcome.Full, 0, 0, 0, [new SupernodeLoad(forged, 1, 1)], null),
            new RegisteredFrame(RegisterOutcome.NotSupernode, 0, 0, 0, [], new Rival(forged, 1)),
        ];
        Assert.All(frames, frame => Assert.Null(_told.Check(Teller, frame, Instant.Zero)));
    }

    [Fact]
    public void The_newer_of_two_records_should_win_in_any_order()
    {
        var moved = Contact.Sign(_victim, "ws://new/overlay", sequence: 2);
        var before = Contact.Sign(_victim, "ws://old/overlay", sequence: 1);
        Assert.Equal("ws://old/overlay", Tell(before)?.Address);
        Assert.Equal("ws://new/overlay", Tell(moved)?.Address);
        Assert.Equal("ws://new/overlay", Tell(before)?.Address);

        // An attacker cannot succeed with a lower sequence number or without one either.
        Assert.Equal("ws://new/overlay", Tell(Forged(moved, sequence: 1))?.Address);
        Assert.Equal("ws://new/overlay", Tell(new Contact(moved.Id, "ws://attacker/overlay", sequence: 3))?.Address);
        Assert.Equal(1, _counters.ContactsRefused);
    }

    [Fact]
    public void An_older_record_should_not_replace_an_authenticated_contact()
    {
        _told.AddAuthenticated(Contact.Sign(_victim, "ws://new/overlay", sequence: 2));
        Assert.Equal("ws://new/overlay", Tell(Contact.Sign(_victim, "ws://old/overlay", sequence: 1))?.Address);
    }

    [Fact]
    public void An_unsigned_contact_should_be_accepted_only_within_a_process()
    {
        var unsigned = new Contact(PeerId.Derive(1, 1));
        Assert.Null(Tell(unsigned));
        Assert.Equal(1, _counters.ContactsRefused);
        var reply = new FindNodeReplyFrame(1, [unsigned]);
        Assert.Same(reply, _told.Check(new Contact(PeerId.Derive(1, 2)), reply, Instant.Zero));
    }

    [Fact]
    public void An_announcement_should_use_the_authenticated_contact_of_its_sender()
    {
        var other = Forged(Teller, sequence: 0);
        var checkedFrame = _told.Check(Teller, new AnnounceFrame(other, PeerRole.Supernode, 1, 0, 0, 0), Instant.Zero);
        Assert.Equal("ws://teller/overlay", Assert.IsType<AnnounceFrame>(checkedFrame).Contact.Address);
    }

    [Fact]
    public void Nobody_should_keep_a_peer_busy_with_signatures()
    {
        var budget = new PeerRateLimiter();
        var (talker, other) = (PeerId.Derive(1, 1), PeerId.Derive(1, 2));
        Assert.Equal(
            PeerRateLimiter.Burst, Enumerable.Range(0, 2 * PeerRateLimiter.Burst).Count(_ => budget.TrySpend(talker, Instant.Zero)));
        Assert.True(budget.TrySpend(other, Instant.Zero));
        var later = Instant.Zero + TimeSpan.FromSeconds(1);
        Assert.Equal(PeerRateLimiter.PerSecond, Enumerable.Range(0, PeerRateLimiter.Burst).Count(_ => budget.TrySpend(talker, later)));
    }

    private static Contact Forged(Contact real, ulong sequence) =>
        Contact.FromWire(new Contact(real.Id, "ws://attacker/overlay", sequence: sequence), real.Proof!.PublicKey, real.Proof.Signature);

    private Contact? Tell(Contact contact) =>
        Assert.IsType<FindNodeReplyFrame>(_told.Check(Teller, new FindNodeReplyFrame(1, [contact]), Instant.Zero))
            .Contacts.SingleOrDefault();
}
