using System.Buffers.Binary;
using System.Runtime.Intrinsics;
using System.Security.Cryptography;
using System.Text;

namespace HyperToken.Overlay.Identity;

/// <summary>The hash of a channel's name. It stands for the channel on the wire, where the name never appears.</summary>
/// <param name="Hash">The first 16 bytes of the SHA-256.</param>
internal readonly record struct ChannelId(UInt128 Hash)
{
    public const int Size = 16;

    /// <summary>The peers closest to this id are the channel's keepers.</summary>
    public PeerId Key => new(Vector256.Create((ulong)(Hash >> 64), (ulong)Hash, 0, 0));

    /// <summary>The first eight hexadecimal digits, for logs and tables.</summary>
    public string ShortId => Key.ShortId;

    public static ChannelId Of(string name) => Read(SHA256.HashData([.. "hypertoken channel v1\0"u8, .. Encoding.UTF8.GetBytes(name)]));

    /// <inheritdoc cref="Names.FindProblem"/>
    public static string? FindProblem(string name) => Names.FindProblem(name, "channel");

    public static ChannelId Read(ReadOnlySpan<byte> bytes) => new(BinaryPrimitives.ReadUInt128BigEndian(bytes));

    public void Write(Span<byte> destination) => BinaryPrimitives.WriteUInt128BigEndian(destination, Hash);

    public byte[] ToByteArray()
    {
        var bytes = new byte[Size];
        Write(bytes);
        return bytes;
    }

    public override string ToString() => $"{Hash:x32}";
}
