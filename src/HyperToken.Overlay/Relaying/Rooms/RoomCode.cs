using System.Globalization;
using System.Text;
using HyperToken.Overlay.Clients;

namespace HyperToken.Overlay.Relaying;

/// <summary>Creates room codes: two groups of four unambiguous characters, such as <c>K7QF-3MXA</c>.</summary>
internal static class RoomCode
{
    private const string Alphabet = "ABCDEFGHJKMNPQRSTUVWXYZ23456789";
    private const int Length = 9;
    private const int Dash = 4;

    /// <param name="secret">64 bits from a cryptographic random source, because anybody who knows the code can enter the room.</param>
    public static string Create(ulong secret) => string.Create(Length, secret, static (code, bits) =>
    {
        for (var i = 0; i < code.Length; i++)
        {
            if (i == Dash)
            {
                code[i] = '-';
                continue;
            }

            (bits, var character) = Math.DivRem(bits, (ulong)Alphabet.Length);
            code[i] = Alphabet[(int)character];
        }
    });

    /// <summary>
    /// Whether <see cref="Create"/> may have made a code. Only one in millions has fewer than three different characters.
    /// </summary>
    public static bool LooksCreated(string code) => code.Length == Length && code[Dash] == '-'
        && code.Remove(Dash, 1) is var characters && characters.All(Alphabet.Contains) && characters.Distinct().Count() > 2;

    /// <summary>Returns the code for a page's option <c>room</c>, or null if the text cannot be one.</summary>
    public static string? Of(string room)
    {
        // People may type a code without its hyphen, or with a space.
        var bare = room.Length == Length && room[Dash] == ' ' ? room.Remove(Dash, 1) : room;
        var lacksDash = bare.Length == Length - 1 && bare.All(character => char.IsAsciiLetterOrDigit(character) || character == '_');
        return EnvelopeFields.NormalRoomCode(lacksDash ? bare.Insert(Dash, "-") : room);
    }

    /// <summary>Returns the code for a page's option <c>exactRoom</c>.</summary>
    public static string OfExact(string name) => HashOf(name.Normalize());

    /// <summary>Whether a code has the form of <see cref="HashOf"/>, which leaves out leading zeros.</summary>
    public static bool IsHash(string code) => code is ['X', '-', ..] && code.Length > 18 && code[2..].All(char.IsAsciiHexDigit);

    /// <summary>Returns the code for a name in NFC: its 128-bit FNV-1a hash.</summary>
    public static string HashOf(string name)
    {
        var hash = new UInt128(0x6c62272e07bb0142, 0x62b821756295c58d);
        foreach (var value in Encoding.UTF8.GetBytes(name))
            hash = (hash ^ value) * ((UInt128.One << 88) + 315);

        return "X-" + hash.ToString("X", CultureInfo.InvariantCulture);
    }
}
