using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Peer;

public sealed class SeenContactsTests
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private readonly SeenContacts _seen = new(Interval);
    private readonly PeerNeighbours _neighbours = new(Tables.Snapshot(Ids.Of(0), Ids.Peers(5)[1..]));
    private readonly RecordingOutput _output = new();

    [Fact]
    public void A_stranger_should_be_reported_at_once_and_once_an_interval()
    {
        var stranger = Ids.Peer(9);
        Note(stranger, Instant.Zero);
        Note(stranger, Instant.Zero);
        Assert.Equal(Ids.Of(9), Assert.Single(_output.Take<ContactSeen>()).Contact.Id);

        _seen.Advance(new Turn(_neighbours, Instant.Zero + Interval, _output));
        Assert.Empty(_output.Signals);
        Note(stranger, Instant.Zero + Interval);
        Assert.Single(_output.Take<ContactSeen>());
    }

    [Fact]
    public void A_contact_that_left_and_came_back_within_an_interval_should_be_reported_again()
    {
        var stranger = Ids.Peer(9);
        Note(stranger, Instant.Zero);
        _seen.Forget(stranger.Id);
        Note(stranger, Instant.Zero);
        Assert.Equal(2, _output.Take<ContactSeen>().Count);
    }

    [Fact]
    public void Known_contacts_should_be_reported_together_and_each_once()
    {
        var known = Ids.Peers(3)[1..];
        for (var i = 0; i < 10; i++)
            Note(known[i % 2], Instant.Zero);

        Assert.Empty(_output.Signals);
        Assert.Equal(Instant.Zero + Interval, _seen.NextDeadline);
        _seen.Advance(new Turn(_neighbours, Instant.Zero + Interval, _output));
        Assert.Equal([Ids.Of(1), Ids.Of(2)], Assert.Single(_output.Take<ContactsSeen>()).Contacts.Select(contact => contact.Id));
        Assert.Equal(Instant.Never, _seen.NextDeadline);

        _seen.Advance(new Turn(_neighbours, Instant.Zero + (5 * Interval), _output));
        Assert.Empty(_output.Signals);
    }

    [Fact]
    public void Nothing_should_be_reported_before_it_is_due()
    {
        Note(Ids.Peer(1), Instant.Zero);
        Note(Ids.Peer(2), Instant.Zero + (Interval / 2));
        _seen.Advance(new Turn(_neighbours, Instant.Zero + (Interval / 2), _output));
        Assert.Empty(_output.Signals);
        Assert.Equal(Instant.Zero + Interval, _seen.NextDeadline);
    }

    [Fact]
    public void A_suspect_should_be_reported_at_once()
    {
        var table = Tables.Of(Ids.Of(0), new(), Ids.Peers(5)[1..]);
        table.Failed(Ids.Of(1), refused: false, Instant.Zero);
        _neighbours.Table = table.Snapshot();
        Note(Ids.Peer(1), Instant.Zero);
        Assert.Single(_output.Take<ContactSeen>());
    }

    [Fact]
    public void Leaves_should_not_be_reported()
    {
        Note(new Contact(Ids.Of(9), mode: ContactMode.Leaf), Instant.Zero);
        Assert.Empty(_output.Signals);
        Assert.Equal(Instant.Never, _seen.NextDeadline);
    }

    [Fact]
    public void A_stranger_should_wait_where_its_bucket_is_full()
    {
        var self = Ids.Of(0);
        var rivals = Enumerable.Range(0, 22).Select(i => new Contact(Ids.InBucket(self, 250, i))).ToArray();
        _neighbours.Table = Tables.Snapshot(self, rivals[..20]);
        Note(rivals[20], Instant.Zero);
        Note(rivals[20], Instant.Zero);
        Note(rivals[21], Instant.Zero);
        Assert.Empty(_output.Signals);

        _seen.Advance(new Turn(_neighbours, Instant.Zero + Interval, _output));
        Assert.Equal(rivals[20..], Assert.Single(_output.Take<ContactsSeen>()).Contacts);
    }

    [Fact]
    public void A_suspect_should_be_reported_at_once_even_where_its_bucket_is_full()
    {
        var self = Ids.Of(0);
        var rivals = Enumerable.Range(0, 20).Select(i => new Contact(Ids.InBucket(self, 250, i))).ToArray();
        var table = Tables.Of(self, new(), rivals);
        table.Failed(rivals[7].Id, refused: false, Instant.Zero);
        _neighbours.Table = table.Snapshot();
        Note(rivals[7], Instant.Zero);
        Assert.Equal(rivals[7], Assert.Single(_output.Take<ContactSeen>()).Contact);
    }

    [Fact]
    public void Known_contacts_should_wait_for_the_interval_and_strangers_for_a_second_at_most()
    {
        var seen = new SeenContacts(5 * Interval);
        seen.Record(Ids.Peer(1), new Turn(_neighbours, Instant.Zero, _output));
        Assert.Equal(Instant.Zero + (5 * Interval), seen.NextDeadline);
        seen.Record(Ids.Peer(9), new Turn(_neighbours, Instant.Zero, _output));
        Assert.Equal(Instant.Zero + Interval, seen.NextDeadline);
    }

    [Fact]
    public void A_batch_of_seen_contacts_should_be_a_bounded_sample()
    {
        var self = Ids.Of(0);
        var rivals = Enumerable.Range(0, 120).Select(i => new Contact(Ids.InBucket(self, 250, i))).ToArray();
        _neighbours.Table = Tables.Snapshot(self, rivals[..20]);
        foreach (var rival in rivals[20..])
            Note(rival, Instant.Zero);

        _seen.Advance(new Turn(_neighbours, Instant.Zero + Interval, _output));
        Assert.Equal(rivals[20..(20 + SeenContacts.MaxBatched)], Assert.Single(_output.Take<ContactsSeen>()).Contacts);

        // No contact is left out permanently.
        Note(rivals[^1], Instant.Zero + Interval);
        _seen.Advance(new Turn(_neighbours, Instant.Zero + (2 * Interval), _output));
        Assert.Equal([rivals[^1]], Assert.Single(_output.Take<ContactsSeen>()).Contacts);
    }

    [Fact]
    public void Immediate_reports_should_be_bounded_each_interval()
    {
        var strangers = Ids.Peers(SeenContacts.MaxImmediate + 110)[100..];
        foreach (var stranger in strangers)
            Note(stranger, Instant.Zero);

        Assert.Equal(strangers[..SeenContacts.MaxImmediate], _output.Take<ContactSeen>().Select(seen => seen.Contact));
        _seen.Advance(new Turn(_neighbours, Instant.Zero + Interval, _output));
        Note(strangers[^1], Instant.Zero + Interval);
        Assert.Equal(strangers[^1], Assert.Single(_output.Take<ContactSeen>()).Contact);
    }

    private void Note(Contact contact, Instant now) => _seen.Record(contact, new Turn(_neighbours, now, _output));
}
