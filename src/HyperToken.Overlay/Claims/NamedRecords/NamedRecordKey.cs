using System.Text;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// The keys of the application's records. They all end alike, and keepers take no claim with such a key. So a claim and a record never
/// meet, although both lie in one store, and nobody can spoil a record by claiming its key.
/// </summary>
internal static class NamedRecordKey
{
    /// <summary>It is at the end, because the first bytes choose the keepers.</summary>
    private static ReadOnlySpan<byte> Suffix => "htrecord"u8;

    public static PeerId Of(in PeerId author, string name)
    {
        Span<byte> key = stackalloc byte[PeerId.Size];
        Claim.KeyOf([.. author.ToByteArray(), .. Encoding.UTF8.GetBytes(name)]).Write(key);
        Suffix.CopyTo(key[^Suffix.Length..]);
        return new PeerId(key);
    }

    public static bool IsReserved(in PeerId key)
    {
        Span<byte> bytes = stackalloc byte[PeerId.Size];
        key.Write(bytes);
        return bytes.EndsWith(Suffix);
    }

    /// <summary>Returns why a text is no record's name, or null if it is one.</summary>
    public static string? FindProblem(string name) => Names.FindProblem(name, "record");
}
