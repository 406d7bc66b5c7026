using System.Security.Cryptography;
using System.Text;
using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Binds a room to its exact name. The room's code is a weak hash of that name, so a user can craft a second name with the same code, and
/// be granted access to it. A room therefore keeps a strong digest of its first name, and refuses other names. If two relays have bound a
/// room to different names, the room is <i>contested</i>: its clients are evicted, and nobody enters it until it has expired.
/// </summary>
internal static class RoomName
{
    /// <summary>Takes the place of a contested room's digest.</summary>
    public const string Contested = "!";

    /// <summary>In hexadecimal digits.</summary>
    public const int DigestLength = 32;

    /// <summary>Returns the exact name in a room request, or null if it has none that leads to the code.</summary>
    public static string? Read(ClientMessage request, string code) =>
        RoomCode.IsHash(code) && MemberMessage.ReadExactName(request) is { } name && RoomCode.HashOf(name) == code ? name : null;

    /// <summary>Returns a name's digest, or an empty one without a name.</summary>
    public static string DigestOf(string? name) =>
        name is null ? "" : Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(name)))[..DigestLength];

    public static bool Conflict(string digest, string other) =>
        digest == Contested || other == Contested || (digest.Length > 0 && other.Length > 0 && digest != other);
}
