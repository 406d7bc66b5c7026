namespace HyperToken.Overlay.Handshake;

/// <summary>
/// Says in the challenge of a <see cref="LinkHandshake"/> that this side sends its <see cref="NetworkNames"/>. Like the
/// <see cref="TlsOffer"/>, which follows it, the mark is part of the nonce, so the proofs sign it. 16 random bytes remain.
/// </summary>
internal static class NameOffer
{
    private const int At = 16;

    private static ReadOnlySpan<byte> Mark => "HT-NAME1"u8;

    public static void Write(Span<byte> nonce) => Mark.CopyTo(nonce[At..]);

    public static bool IsIn(ReadOnlySpan<byte> nonce) => nonce[At..].StartsWith(Mark);
}
