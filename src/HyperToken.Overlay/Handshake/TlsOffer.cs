namespace HyperToken.Overlay.Handshake;

/// <summary>One side's wish for a link that has begun without TLS. The values are on the wire.</summary>
internal enum TlsWish : byte
{
    Cannot = 0,
    Can = 1,
    Wants = 2,
}

/// <summary>
/// Agrees on TLS in the challenges of a <see cref="LinkHandshake"/>. The wish stands at the end of the nonce, as the downgrade mark of
/// TLS 1.3 does (RFC 8446, 4.1.3). Older peers see a nonce like any other. Both proofs sign both nonces, so nobody can remove a wish.
/// </summary>
internal static class TlsOffer
{
    private static ReadOnlySpan<byte> Mark => "HT-TLS1"u8;

    /// <summary>Writes a wish over the last eight bytes of a nonce.</summary>
    public static void Write(Span<byte> nonce, TlsWish wish)
    {
        if (wish == TlsWish.Cannot)
            return;

        Mark.CopyTo(nonce[^(Mark.Length + 1)..]);
        nonce[^1] = (byte)wish;
    }

    /// <summary>Whether both sides go on with TLS: both can, and at least one wants to.</summary>
    public static bool IsAgreed(ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> otherNonce)
    {
        var (own, other) = (Read(nonce), Read(otherNonce));
        return own != TlsWish.Cannot && other != TlsWish.Cannot && (own >= TlsWish.Wants || other >= TlsWish.Wants);
    }

    private static TlsWish Read(ReadOnlySpan<byte> nonce) => nonce[..^1].EndsWith(Mark) ? (TlsWish)nonce[^1] : TlsWish.Cannot;
}
