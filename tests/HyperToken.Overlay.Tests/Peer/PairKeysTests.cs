using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Tests.Peer;

/// <summary>Sealing with real keys.</summary>
public sealed class PairKeysTests : IDisposable
{
    private readonly KeyPair _ann = KeyPair.Generate(), _ben = KeyPair.Generate(), _eve = KeyPair.Generate();

    private EnvelopeBody Note => new(_ann.Id, Incarnation: 5, EnvelopeBody.FirstDirectSequence, 0, "note", "for Ben"u8.ToArray(), _ben.Id);

    public void Dispose() => Array.ForEach([_ann, _ben, _eve], keys => keys.Dispose());

    [Fact]
    public void The_target_should_open_a_message_without_any_earlier_exchange()
    {
        var opened = KeysOf(_ben).TryOpen(Seal(Note))!;

        Assert.Equal((Note.Id, "note"), (opened.Id, opened.Type));
        Assert.Equal("for Ben"u8.ToArray(), opened.Payload.ToArray());
    }

    [Fact]
    public void No_other_peer_should_open_it()
    {
        Assert.Null(KeysOf(_eve).TryOpen(Seal(Note)));
        Assert.Null(KeysOf(_eve).TryOpen(Seal(Note) with { Target = _eve.Id }));
    }

    [Fact]
    public void A_change_of_any_byte_or_of_the_id_should_be_noticed()
    {
        var message = Seal(Note);
        for (var index = 0; index < message.Payload.Length; index++)
        {
            var changed = message.Payload.ToArray();
            changed[index] ^= 1;
            Assert.Null(KeysOf(_ben).TryOpen(message with { Payload = changed }));
        }

        Assert.Null(KeysOf(_ben).TryOpen(message with { Sequence = message.Sequence + 1 }));
        Assert.Null(KeysOf(_ben).TryOpen(message with { Incarnation = 6 }));
        Assert.Null(KeysOf(_ben).TryOpen(message with { Payload = message.Payload[..70] }));
    }

    [Fact]
    public void A_peer_should_not_seal_a_message_in_another_name()
    {
        var keys = KeysOf(_eve);
        var forged = keys.Seal(Note with { Origin = _eve.Id }, Envelope.Seal(Note).Bytes.Span, keys.FindOrAgree(_ben.Id, _ben.Point.Span)!);

        Assert.Null(KeysOf(_ben).TryOpen(forged));
    }

    [Fact]
    public void A_key_should_count_only_for_its_own_id() => Assert.Null(KeysOf(_ann).FindOrAgree(_ben.Id, _eve.Point.Span));

    [Fact]
    public void A_point_that_is_not_on_the_curve_should_be_no_key()
    {
        var point = new byte[IKeyAgreement.PointBytes];
        point[^1] = 1;

        Assert.Null(KeysOf(_ann).FindOrAgree(PeerId.FromPublicKey([.. KeyPair.PublicKeyStart, .. point]), point));
    }

    [Fact]
    public void The_two_directions_and_two_runs_should_not_share_a_key_stream()
    {
        var zeros = new byte[32];
        var back = Note with { Origin = _ben.Id, Target = _ann.Id };

        string[] streams = [Stream(_ann, _ben, Note), Stream(_ben, _ann, back), Stream(_ann, _ben, Note with { Incarnation = 6 })];

        Assert.Distinct(streams);

        string Stream(KeyPair from, KeyPair to, EnvelopeBody message)
        {
            var encrypted = new byte[zeros.Length + PairKey.TagBytes];
            KeysOf(from).FindOrAgree(to.Id, to.Point.Span)!.Encrypt(message, zeros, encrypted);
            return Convert.ToHexString(encrypted, 0, zeros.Length);
        }
    }

    private static PairKeys KeysOf(KeyPair keys) => new(new KeyAgreement(keys));

    private EnvelopeBody Seal(EnvelopeBody message)
    {
        var keys = KeysOf(_ann);
        return keys.Seal(message, Envelope.Seal(message).Bytes.Span, keys.FindOrAgree(_ben.Id, _ben.Point.Span)!);
    }
}
