using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Repair;

public sealed class SummaryTests : RepairTestKit
{
    private const int Publishers = 40;

    private readonly Side _here = new();
    private readonly Side _there = new(seed: 2);

    public SummaryTests()
    {
        _neighbours.ReadLinksFrom(new Links());
        for (var origin = 1; origin <= Publishers; origin++)
        {
            Hold(_here, Message(origin, 1));
            Hold(_there, Message(origin, 1));
        }
    }

    [Fact]
    public void Peers_that_agree_should_exchange_only_a_short_summary()
    {
        var exchanged = Exchange(Told(_here, seconds: 4)[^1].Frame);

        Assert.InRange(FrameCodec.LengthOf(Assert.Single(exchanged)), 3 * Publishers, 4 * Publishers);
    }

    [Theory]
    [InlineData(4, true)]
    [InlineData(4, false)]
    [InlineData(60, true)]
    [InlineData(60, false)]
    public void One_summary_should_repair_either_side(int seconds, bool senderLacks)
    {
        Hold(senderLacks ? _there : _here, Message(7, 2));
        var digest = Told(_here, seconds)[^1].Frame;

        Exchange(digest);

        Assert.NotNull(digest.Summary);
        Assert.Equal((Publishers + 1, Publishers + 1), (_here.Memory.Count, _there.Memory.Count));
    }

    [Fact]
    public void A_peer_on_full_lines_should_offer_a_missing_message_before_a_short_retention_ends()
    {
        var side = new Side(new RepairSettings { Window = TimeSpan.FromSeconds(30) });
        Hold(side, Message(1, 1));
        Pass(TimeSpan.FromSeconds(21));
        foreach (var contact in Others)
            side.Congestion.OnReport(contact, new QueueReport(TimeSpan.FromSeconds(9), TimeSpan.FromSeconds(9)), Turn);

        Take(side, Other, WholeDigest() with { Summary = new DigestSummary(1, default) }, _output);

        Assert.Single(Assert.Single(_output.TakeSent<DigestFrame>()).Frame.Streams);
    }

    [Fact]
    public void A_list_should_be_sent_only_once_for_each_summary()
    {
        var salt = Told(_here, seconds: 4)[^1].Frame.Summary!.Salt;
        foreach (var requested in (uint[])[salt + 1, salt, salt])
            Take(_here, Other, Digest() with { DiffersFrom = requested }, _output);

        Assert.Single(_output.TakeSent<DigestFrame>());
        Assert.Equal(2, _here.Counters.DigestsRefused);
    }

    [Theory]
    [InlineData(4)]
    [InlineData(3 * (DigestSummary.MaxFingerprints + 1))]
    public void A_summary_of_a_wrong_length_should_be_malformed(int length) =>
        Assert.Null(OverTheWire(Digest() with { Summary = new DigestSummary(1, new byte[length]) }));

    [Fact]
    public void A_contact_that_never_asks_for_the_next_part_should_still_get_further_full_digests()
    {
        _neighbours.Table = Tables.Snapshot(Ids.Of(0), [Other]);
        var side = new Side(new RepairSettings { MaxDigestMessages = 2 });
        for (var sequence = 1; sequence <= 3; sequence++)
            Hold(side, Message(1, sequence));

        Assert.InRange(Told(side, seconds: 100).Count(digest => digest.Frame.HasMore), 3, 8);
    }

    private static Frame? OverTheWire(Frame frame) =>
        FrameCodec.TryDecode(FrameCodec.Encode(frame), int.MaxValue, out var read) == default ? read : null;

    /// <summary>Delivers a digest, and returns it with all frames that it leads to.</summary>
    private List<Frame> Exchange(DigestFrame digest)
    {
        List<(Side To, Frame Frame)> frames = [(_there, digest)];
        for (var i = 0; i < frames.Count; i++)
        {
            var (to, frame) = frames[i];
            Take(to, Other, OverTheWire(frame)!, _output);
            frames.AddRange(_output.Sent.Select(sent => (to == _here ? _there : _here, sent.Frame)));
            _output.Sent.Clear();
        }

        return frames.ConvertAll(sent => sent.Frame);
    }

    private sealed class Links : List<Contact>, ILinkedContacts
    {
        public Contact? Find(in PeerId id) => null;
    }
}
