using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Tests.Handshake;

public sealed class TlsOfferTests
{
    [Fact]
    public void TLS_should_be_agreed_if_both_can_and_one_wants()
    {
        var wishes = Enum.GetValues<TlsPreference>();
        var agreed = from one in wishes from other in wishes where TlsOffer.IsAgreed(Nonce(one), Nonce(other)) select (one, other);

        Assert.Equal(
            [
                (TlsPreference.Supported, TlsPreference.Preferred),
                (TlsPreference.Preferred, TlsPreference.Supported),
                (TlsPreference.Preferred, TlsPreference.Preferred),
            ],
            agreed);
    }

    [Fact]
    public void Removing_both_wishes_on_the_way_should_break_both_proofs()
    {
        using var keys = KeyPair.Generate();
        using var otherKeys = KeyPair.Generate();
        var (dialler, listener) = (
            new LinkHandshake(keys, isDialler: true, Nonce(TlsPreference.Preferred)),
            new LinkHandshake(otherKeys, isDialler: false, Nonce(TlsPreference.Preferred)));
        listener.Receive(Stripped(dialler.Challenge), out var listenersProof);
        dialler.Receive(Stripped(listener.Challenge), out var diallersProof);

        Assert.False(dialler.AgreesOnTls || listener.AgreesOnTls);
        Assert.Equal(
            (HandshakeError.BadProof, HandshakeError.BadProof),
            (dialler.Receive(listenersProof.Span, out _), listener.Receive(diallersProof.Span, out _)));
    }

    private static byte[] Nonce(TlsPreference wish)
    {
        var nonce = new byte[LinkHandshake.NonceBytes];
        TlsOffer.Write(nonce, wish);
        return nonce;
    }

    private static byte[] Stripped(ReadOnlyMemory<byte> challenge)
    {
        var bytes = challenge.ToArray();
        bytes[bytes.AsSpan().IndexOf("HT-TLS1"u8)] = 0;
        return bytes;
    }
}
