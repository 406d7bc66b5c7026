using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Keepers;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer.Channels.Meeting;

/// <summary>
/// A keeper's sample of the participants of each channel. It is only a hint: a participant counts once it has answered a greeting itself.
/// </summary>
internal sealed class KeptParticipants(PeerId self, PeerCounters counters)
{
    /// <summary>Three renewals; see <see cref="VisitSchedule"/>.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(91);

    private const int MaxChannels = 16_384;
    private const long MaxBytes = 16 << 20;
    private const int SampleSize = VisitFrame.MaxParticipants;

    /// <summary>A flood of new ids displaces only participants that came within this time, while those are half of the sample.</summary>
    private static readonly TimeSpan Probation = TimeSpan.FromMinutes(1);

    private readonly KeeperStore<Sample> _samples = new(self, MaxChannels, MaxBytes);

    public int Count => _samples.Count;

    public Instant NextExpiry => _samples.NextExpiry ?? Instant.Never;

    public IEnumerable<Contact> Of(ChannelId channel, Instant now) => RecordsOf(channel, now).Select(record => record.Contact);

    public void Add(ChannelId channel, IEnumerable<Contact> participants, TimeSpan lifetime, Instant now)
    {
        List<Record> records = [.. RecordsOf(channel, now)];
        foreach (var contact in participants.Where(contact => contact.Mode == ContactMode.Server))
            Renew(records, new Record(contact, FirstKeptAt: now, now + Durations.Shorter(lifetime, Lifetime)));

        if (records is [])
            return;

        var sample = new Sample(channel, [.. records]);
        counters.RecordsRefused += _samples.HasCapacityFor(sample.Key, sample.Length) ? _samples.Set(sample).Count : 1;
    }

    /// <summary>Returns a frame for each channel whose key is wanted.</summary>
    public IEnumerable<(ChannelId Channel, VisitFrame Visit)> HandOvers(Func<PeerId, bool> isWanted, Instant now) =>
        from kept in _samples.All
        let sample = kept.Value
        where now < sample.Expiry && isWanted(kept.Key)
        let visit = new VisitFrame([.. Of(sample.Channel, now)], VisitPurpose.HandOver, sample.Expiry - now, ParticipantFilter.None)
        select (sample.Channel, visit with { IsCopy = true });

    public void Expire(Instant now)
    {
        while (NextExpiry <= now)
            _samples.TakeExpired(now);
    }

    private static void Renew(List<Record> records, Record record)
    {
        if (records.Find(known => known.Contact.Id == record.Contact.Id) is { } known)
        {
            records.Remove(known);
            var contact = known.Contact.Sequence > record.Contact.Sequence ? known.Contact : record.Contact;
            record = new Record(contact, known.FirstKeptAt, Instant.Max(known.Expiry, record.Expiry));
        }
        else if (records.Count == SampleSize)
        {
            var newcomers = records.FindAll(other => record.FirstKeptAt - other.FirstKeptAt < Probation);
            records.Remove((2 * newcomers.Count >= SampleSize ? newcomers : records).MinBy(other => other.Expiry)!);
        }

        records.Add(record);
    }

    private IEnumerable<Record> RecordsOf(ChannelId channel, Instant now) =>
        _samples.Find(channel.Key)?.Records.Where(record => now < record.Expiry) ?? [];

    private sealed record Record(Contact Contact, Instant FirstKeptAt, Instant Expiry);

    private readonly record struct Sample(ChannelId Channel, Record[] Records) : IKeptValue
    {
        public PeerId Key => Channel.Key;

        public Instant Expiry => Records.Max(record => record.Expiry);

        public int Length => Records.Sum(record => ContactCodec.LengthOf(record.Contact));
    }
}
