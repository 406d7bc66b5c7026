using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using HyperToken.Overlay.Identity;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Ids of relay clients: <c>peer-</c> followed by 25 digits in base 36, which encode 128 bits. The first 64 bits, the <i>home</i>, are the
/// prefix of the relay's id, and the other 64 cannot be guessed. So the id alone leads to the client's relay.
/// </summary>
internal static class ClientId
{
    private const string Prefix = "peer-";
    private const int Digits = 25;
    private const uint Base = 36;

    /// <summary>Creates the id of a new client.</summary>
    /// <param name="relay">The client's relay.</param>
    /// <param name="secret">64 bits from a cryptographic random source.</param>
    public static string Create(in PeerId relay, ulong secret) =>
        string.Create(Prefix.Length + Digits, new UInt128(relay.Prefix, secret), static (id, bits) =>
        {
            Prefix.CopyTo(id);
            for (var i = id.Length - 1; i >= Prefix.Length; i--)
            {
                (bits, var digit) = UInt128.DivRem(bits, Base);
                id[i] = (char)(digit < 10 ? '0' + (int)digit : 'a' + (int)digit - 10);
            }
        });

    /// <summary>Derives an id from a secret key. With the key, the client can prove to any relay that it owns the id.</summary>
    internal static string Create(ulong home, string key)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{home:x16}{key}")));
        return Create(PeerId.FromPrefix(home), BinaryPrimitives.ReadUInt64BigEndian(hash));
    }

    /// <summary>Whether the id was derived from this key.</summary>
    internal static bool IsProvenBy(string id, string key) => TryReadHome(id, out var home) && Create(home, key) == id;

    /// <summary>Reads from a client's id which relay the client belongs to.</summary>
    /// <param name="id">The supposed client id.</param>
    /// <param name="home">The first 64 bits of the relay's id, as in <see cref="PeerId.Prefix"/>.</param>
    /// <returns>False if it is not a valid client id.</returns>
    public static bool TryReadHome(string id, out ulong home)
    {
        ArgumentNullException.ThrowIfNull(id);
        home = 0;
        if (id.Length != Prefix.Length + Digits || !id.StartsWith(Prefix, StringComparison.Ordinal))
            return false;

        var bits = UInt128.Zero;
        foreach (var character in id.AsSpan(Prefix.Length))
        {
            var digit = character switch
            {
                >= '0' and <= '9' => (uint)(character - '0'),
                >= 'a' and <= 'z' => (uint)(character - 'a' + 10),
                _ => Base,
            };
            if (digit == Base || bits > (UInt128.MaxValue - digit) / Base)
                return false;

            bits = (bits * Base) + digit;
        }

        home = (ulong)(bits >> 64);
        return true;
    }

    /// <summary>Finds a client's relay in the result of a lookup.</summary>
    /// <param name="closest">The live peers closest to <paramref name="home"/>, closest first.</param>
    /// <param name="home">The first 64 bits of the relay's id, as returned by <see cref="TryReadHome"/>.</param>
    /// <returns>The relay's id. Null if the closest peer has another prefix, which means that no such relay was found.</returns>
    public static PeerId? RelayAmong(IReadOnlyList<Contact> closest, ulong home)
    {
        ArgumentNullException.ThrowIfNull(closest);
        return closest.Count > 0 && closest[0].Id.Prefix == home ? closest[0].Id : null;
    }
}
