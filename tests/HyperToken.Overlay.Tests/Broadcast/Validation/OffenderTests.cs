using System.Collections;
using System.Net;
using System.Text;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Validation;

/// <summary>Whom a peer with a key blames for junk, and what it tells their senders. All its links come from one public address.</summary>
public sealed class OffenderTests : IDisposable
{
    private const string Coin = "coin";
    private const string Junk = "junk";
    private const string Good = "good";

    private static readonly ValidationSettings Settings = new();

    private readonly SignedPeer _peer = new("peer");
    private readonly OneAddress _links = new();
    private readonly List<Writer> _writers = [];
    private Instant _now = Instant.Zero + TimeSpan.FromSeconds(100);

    public OffenderTests()
    {
        _peer.Peer.Peer.Handle(new HostCommand.UseValidator(), _now, _peer.Host);
        _peer.Peer.Peer.Neighbours.ReadLinksFrom(_links);
    }

    private IEnumerable<string> Delivered => _peer.Host.Delivered.Select(each => TextOf(each.Body));

    public void Dispose()
    {
        _peer.Dispose();
        _writers.ForEach(writer => writer.Keys.Dispose());
    }

    [Fact]
    public void An_origin_that_keeps_sending_junk_should_be_muted_once_and_for_a_while()
    {
        var origin = NewWriter();
        Receive(origin, Junk, times: Settings.MuteAfter);
        Receive(origin, Good);
        Assert.Empty(_peer.Host.Take<AuthorMuted>());

        Receive(origin, Junk, times: 100);
        Receive(origin, Good);
        Receive(origin, InternalMessageTypes.Topic, type: InternalMessageTypes.Topic);
        Assert.Equal(
            [new AuthorMuted(new Author(origin.Keys.Id, null), Coin, IsOnProbation: false, Junk)], _peer.Host.Take<AuthorMuted>());
        Assert.Equal([Good, InternalMessageTypes.Topic], Delivered);
        Assert.Equal(100, _peer.Counters.ValidationsWith(ValidationOutcome.Muted));

        _now += Settings.MuteFor;
        Receive(origin, Good);
        Assert.Equal([Good, InternalMessageTypes.Topic, Good], Delivered);
    }

    [Fact]
    public void A_peer_that_forwards_junk_should_not_be_blamed_for_it()
    {
        var forwarder = NewWriter();
        for (var i = 0; i < 11; i++)
            Receive(NewWriter(), Junk, times: Settings.MuteAfter, from: forwarder);
        Receive(forwarder, Good);

        Assert.Equal([Good], Delivered);
        Assert.Equal((0, 0), (_peer.Counters.Mutes, _peer.Peer.Peer.Features.Broadcasts.Scores.Count));
    }

    [Fact]
    public void Unsigned_junk_should_not_count_against_the_peer_that_it_names()
    {
        var victim = NewWriter();
        Receive(victim, Junk, times: 100, from: NewWriter(), isSigned: false);
        Receive(victim, Good);

        Assert.Equal([Good], Delivered);
        Assert.Equal((100, 0), (_peer.Counters.UnsignedRefused, _peer.Counters.ValidationsWith(ValidationOutcome.Rejected)));
    }

    [Fact]
    public void The_same_junk_should_count_once_however_often_it_is_replayed()
    {
        var origin = NewWriter();
        var frame = origin.Write(Junk, _now);
        for (var i = 0; i < 100; i++)
            Receive(origin.Contact, frame);

        Assert.Equal((1, 0), (_peer.Counters.ValidationsWith(ValidationOutcome.Rejected), _peer.Counters.Mutes));
    }

    [Fact]
    public void A_relays_page_should_be_muted_without_the_relay_and_its_other_pages()
    {
        var relay = NewWriter();
        Receive(relay, Junk, times: 1_000, clientId: "cheat");
        Receive(relay, Good, clientId: "cheat");
        Receive(relay, Good, clientId: "player");
        Receive(relay, Good);

        Assert.Equal(["player", null], _peer.Host.Delivered.Select(each => each.Body.ClientId));
    }

    [Fact]
    public void Junk_of_one_type_should_not_silence_the_other_types_of_its_author()
    {
        var player = NewWriter();
        Receive(player, Junk, times: 100, type: "poker");
        Receive(player, Good);

        Assert.Equal([Good], Delivered);
    }

    [Fact]
    public void Junk_from_an_address_should_not_silence_an_honest_peer_there()
    {
        for (var i = 0; i < 24; i++)
            Receive(NewWriter(), Junk, times: 30);

        Receive(NewWriter(), Good, times: 30);

        Assert.Equal(30, Delivered.Count());
    }

    [Fact]
    public void An_address_beyond_its_allowance_should_be_forgiven_nothing_for_a_while()
    {
        for (var i = 0; i < 10; i++)
            Receive(NewWriter(), Junk, times: Settings.MuteAfter);
        Assert.Equal(0, _peer.Counters.Mutes);

        Receive(NewWriter(), Junk);
        Receive(NewWriter(), Junk);
        Assert.Equal(2, _peer.Counters.Mutes);

        _now += Settings.MuteFor;
        Receive(NewWriter(), Junk);
        Assert.Equal(2, _peer.Counters.Mutes);
    }

    [Fact]
    public void A_ban_should_spare_the_overlays_messages_and_the_pages_of_a_relay_and_end_in_time()
    {
        var origin = NewWriter();
        var bans = BanList.Empty.With(origin.Keys.Id, _now + TimeSpan.FromMinutes(1), _now)!;
        // A member of the cluster keeps its link, so that the filter gets its frames.
        _peer.Peer.Peer.Neighbours.IsClusterMember = _ => true;
        _peer.Peer.Peer.Handle(new HostCommand.UseBans(bans), _now, _peer.Host);
        Receive(origin, "banned");
        Receive(origin, InternalMessageTypes.Relay, type: InternalMessageTypes.Relay);
        Receive(origin, "of a page", clientId: "player");
        _now += TimeSpan.FromMinutes(1);
        Receive(origin, Good);

        Assert.Equal([InternalMessageTypes.Relay, "of a page", Good], Delivered);
    }

    [Fact]
    public void Junk_should_be_declined_and_never_acknowledged()
    {
        var origin = NewWriter();
        var frame = origin.Write(Junk, _now);
        var id = frame.Header.Id;

        Receive(origin.Contact, frame);
        _peer.Peer.Receive(origin.Contact, new OfferFrame(id, Height: 200), _now);

        Assert.Equal([new DeclineFrame(id, true), new DeclineFrame(id, true)], _peer.Host.Sent.Select(sent => sent.Frame));
    }

    [Fact]
    public void A_full_list_of_bans_should_take_a_further_one_only_once_another_has_ended()
    {
        var end = _now + TimeSpan.FromMinutes(1);
        var full = Enumerable.Range(0, BanList.MaxBans)
            .Aggregate(BanList.Empty, (bans, i) => bans.With(PeerId.Derive(1, (ulong)i), end, _now)!);

        Assert.Null(full.With(PeerId.Derive(2, 0), Instant.Never, _now));
        Assert.Single(full.With(PeerId.Derive(2, 0), Instant.Never, end)!.At(end));
    }

    private static string TextOf(EnvelopeBody message) => Encoding.UTF8.GetString(message.Payload.Span);

    private Writer NewWriter()
    {
        _writers.Add(new Writer());
        return _writers[^1];
    }

    private void Receive(
        Writer origin, string text, int times = 1, Writer? from = null, string? clientId = null, bool isSigned = true, string type = Coin)
    {
        for (var i = 0; i < times; i++)
            Receive((from ?? origin).Contact, origin.Write(text, _now, clientId, isSigned, type));
    }

    private void Receive(Contact from, BroadcastFrame frame)
    {
        Assert.NotEqual(FrameVerdict.Malformed, _peer.Peer.Receive(from, frame, _now));
        foreach (var request in _peer.Host.Take<ValidationWanted>())
        {
            var verdict = TextOf(request.Messages[0]) == Junk ? MessageVerdict.Reject(Junk) : MessageVerdict.Accept;
            _peer.Peer.Handle(new Validated(request, [verdict]), _now);
        }
    }

    private sealed class Writer
    {
        private ulong _sequence;

        public KeyPair Keys { get; } = KeyPair.Generate();

        public Contact Contact => field ??= Contact.Sign(Keys, "ws://writer/overlay");

        public BroadcastFrame Write(string text, Instant now, string? clientId = null, bool isSigned = true, string type = Coin)
        {
            var payload = Encoding.UTF8.GetBytes(text);
            EnvelopeBody[] message = [new(Keys.Id, Incarnation: 1, ++_sequence, now.Micros, type, payload, ClientId: clientId)];
            var envelope = Envelope.Seal(message, isSigned ? new MessageSigner(Keys).SignNow(message) : null);
            var header = new HopHeader(envelope.Id, BroadcastPlan.Tree, TimeToLive: 60, Hops: 1, Height: 200);
            return new BroadcastFrame(header, Envelope.FromWire(envelope.Bytes));
        }
    }

    private sealed class OneAddress : ILinkedContacts
    {
        public int Count => 0;

        public Contact? Find(in PeerId id) => null;

        public LinkAbilities AbilitiesOf(in PeerId id) => LinkAbilities.All;

        public LinkEnds EndsOf(in PeerId id) => new(IPAddress.Parse("203.0.113.7"), IsInbound: true, SeenAt: null);

        public IEnumerator<Contact> GetEnumerator() => Enumerable.Empty<Contact>().GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
