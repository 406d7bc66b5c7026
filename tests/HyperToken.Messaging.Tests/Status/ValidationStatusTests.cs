using Google.Protobuf;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Messaging.Tests.Status;

public sealed class ValidationStatusTests
{
    [Fact]
    public void An_answer_should_count_all_bans_and_list_those_that_last_longest()
    {
        (PeerId, TimeSpan)[] bans = [.. Enumerable.Range(1, 20).Select(i => (PeerId.Derive(1, (ulong)i), TimeSpan.FromMinutes(i)))];

        var read = SendAndRead(ValidationStatus.Of(validator: null, bans))!;

        Assert.Equal(bans[^ValidationStatus.MaxBans..].AsEnumerable().Reverse(), read.Bans);
        Assert.Equal(20, read.BanCount);
        Assert.Null(read.Validator);
    }

    [Theory]
    [InlineData(0, 0, 0)]
    [InlineData(1, 2, 3)]
    public void The_counts_of_a_validator_should_come_back_the_same(long rejected, long muted, long undecided)
    {
        var counts = new ValidatorCounts(rejected, muted, undecided);

        Assert.Equal(counts, SendAndRead(ValidationStatus.Of(counts, bans: []))!.Validator);
    }

    [Fact]
    public void A_peer_with_neither_a_validator_nor_a_ban_should_leave_both_out() =>
        Assert.Null(SendAndRead(ValidationStatus.Of(validator: null, bans: [])));

    [Fact]
    public void Malformed_bans_should_be_left_out_and_the_rest_should_be_limited()
    {
        var endless = new StatusBan { Peer = ByteString.CopyFrom(new byte[PeerId.Size]), LeftMillis = ulong.MaxValue };
        var wire = new StatusValidation
        {
            Bans = { new StatusBan { Peer = ByteString.CopyFrom(1, 2, 3) }, Enumerable.Repeat(endless, 100) },
            BanCount = uint.MaxValue,
        };

        var read = ValidationStatus.Read(wire)!;

        Assert.Equal((ValidationStatus.MaxBans - 1, int.MaxValue), (read.Bans.Count, read.BanCount));
    }

    [Fact]
    public void Every_outcome_but_an_acceptance_and_a_ban_should_be_counted_once()
    {
        var counters = new PeerCounters();
        foreach (var outcome in Enum.GetValues<ValidationOutcome>())
            counters.CountValidation(outcome);

        Assert.Equal(new ValidatorCounts(Rejected: 2, Muted: 1, Undecided: 4), ValidatorCounts.Of(counters));
    }

    private static ValidationStatus? SendAndRead(ValidationStatus? validation)
    {
        var payload = new NodeStatus("north", "1", "server") { Validation = validation }.ToPayload(question: 1);
        var message = new EnvelopeBody(
            PeerId.Derive(1, 1), Incarnation: 1, Sequence: 1, CreatedMicros: 0, StatusQuestion.MessageType, payload);
        return NodeStatus.TryRead(message, out _)!.Validation;
    }
}
