namespace HyperToken.Overlay.Handshake;

/// <summary>One side's TLS preference for a link that began without TLS. The values are on the wire.</summary>
internal enum TlsWish : byte
{
    Cannot = 0,
    Can = 1,
    Wants = 2,
}

/// <summary>
/// Negotiates TLS in the challenges of a <see cref="LinkHandshake"/>. The preference is at the end of the nonce, like the downgrade mark of
/// TLS 1.3 (RFC 8446, 4.1.3). Older peers see an ordinary nonce. Both proofs sign both nonces, so an attacker cannot strip the preference.
/// </summary>
internal static class TlsOffer
{
    private static ReadOnlySpan<byte> Mark => "HT-TLS1"u8;

    /// <summary>Overwrites the last eight bytes of a nonce with a preference.</summary>
    public static void Write(Span<byte> nonce, TlsWish wish)
    {
        if (wish == TlsWish.Cannot)
            return;

        Mark.CopyTo(nonce[^(Mark.Length + 1)..]);
        nonce[^1] = (byte)wish;
    }

    /// <summary>Whether the link upgrades to TLS: both sides support it, and at least one prefers it.</summary>
    public static bool IsAgreed(ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> otherNonce)
    {
        var (own, other) = (Read(nonce), Read(otherNonce));
        return own != TlsWish.Cannot && other != TlsWish.Cannot && (own >= TlsWish.Wants || other >= TlsWish.Wants);
    }

    private static TlsWish Read(ReadOnlySpan<byte> nonce) => nonce[..^1].EndsWith(Mark) ? (TlsWish)nonce[^1] : TlsWish.Cannot;
}
