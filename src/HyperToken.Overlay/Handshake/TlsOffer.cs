namespace HyperToken.Overlay.Handshake;

/// <summary>One side's TLS preference for a link that began without TLS. The values are on the wire.</summary>
internal enum TlsPreference : byte
{
    Unsupported = 0,
    Supported = 1,
    Preferred = 2,
}

/// <summary>
/// Negotiates TLS in the challenges of a <see cref="LinkHandshake"/>. The preference is at the end of the nonce, like the downgrade mark of
/// TLS 1.3 (RFC 8446, 4.1.3). Both proofs sign both nonces, so an attacker cannot strip the preference.
/// </summary>
internal static class TlsOffer
{
    private static ReadOnlySpan<byte> Mark => "HT-TLS1"u8;

    /// <summary>Overwrites the last eight bytes of a nonce with the mark and a preference, unless TLS is unsupported.</summary>
    public static void Write(Span<byte> nonce, TlsPreference preference)
    {
        if (preference == TlsPreference.Unsupported)
            return;

        Mark.CopyTo(nonce[^(Mark.Length + 1)..]);
        nonce[^1] = (byte)preference;
    }

    /// <summary>Whether the link upgrades to TLS: both sides support it, and at least one prefers it.</summary>
    public static bool IsAgreed(ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> otherNonce)
    {
        var own = Read(nonce);
        var other = Read(otherNonce);
        return own != TlsPreference.Unsupported
            && other != TlsPreference.Unsupported
            && (own >= TlsPreference.Preferred || other >= TlsPreference.Preferred);
    }

    private static TlsPreference Read(ReadOnlySpan<byte> nonce) =>
        nonce[..^1].EndsWith(Mark) ? (TlsPreference)nonce[^1] : TlsPreference.Unsupported;
}
