using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Claims;

/// <summary>Authors, claims and times for tests. Peers start in 1970, so seconds of their time are Unix time.</summary>
internal static class Make
{
    public static readonly KeyPair Alice = KeyPair.Generate();

    public static readonly KeyPair Bob = KeyPair.Generate();

    public static Instant At(double seconds) => new((long)(seconds * 1_000_000));

    public static DateTimeOffset Date(double seconds) => DateTimeOffset.UnixEpoch.AddSeconds(seconds);

    public static Claim Claim(KeyPair author, PeerId key, byte value, long until = 1000, int bytes = 1) =>
        Overlay.Claims.Claim.Sign(author, key, Enumerable.Repeat(value, bytes).ToArray(), DateTimeOffset.FromUnixTimeSeconds(until));

    /// <summary>Creates a version of one of Alice's records.</summary>
    public static Claim Record(string name, long version, byte value, long until = 1000, int bytes = 1) =>
        Overlay.Claims.Claim.SignRecord(
            Alice, new NamedRecordHeader(name, version, until), Enumerable.Repeat(value, bytes).ToArray(), until);

    /// <summary>Creates a claim with a signature that does not belong to it.</summary>
    public static Claim Forged(Claim claim) =>
        Overlay.Claims.Claim.FromWire(claim.Key, claim.UntilUnixSeconds + 1, claim.Value, claim.PublicKey, claim.Signature);
}
