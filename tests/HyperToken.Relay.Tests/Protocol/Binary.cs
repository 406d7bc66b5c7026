using System.IO.Compression;
using System.Text;

namespace HyperToken.Relay.Tests.Protocol;

/// <summary>Binary messages, built without our codecs: a byte of flags, then MessagePack.</summary>
internal static class Binary
{
    /// <summary><c>{type: "chat", payload: {k: 1}}</c></summary>
    public static byte[] Chat { get; } = Convert.FromHexString("0082a474797065a463686174a77061796c6f616481a16b01");

    public static string ChatFrom(ProtocolClient sender) => $$"""{"type":"chat","payload":{"k":1},"fromPeerId":"{{sender.Id}}"}""";

    /// <summary><c>{type: "p2p", targetPeerId: …}</c></summary>
    public static byte[] To(ProtocolClient target) =>
        [.. Convert.FromHexString("0082a474797065a3703270ac746172676574506565724964"), .. Text(target.Id)];

    /// <summary>Encodes a string of fewer than 256 bytes: as fixstr below 32 bytes, otherwise as str 8.</summary>
    public static byte[] Text(string text) =>
        text.Length < 32
            ? [(byte)(0xa0 | text.Length), .. Encoding.ASCII.GetBytes(text)]
            : [0xd9, (byte)text.Length, .. Encoding.ASCII.GetBytes(text)];

    public static byte[] WithFlags(byte[] message, byte flags) => [flags, .. message.AsSpan(1)];

    public static byte[] Compress(byte[] message)
    {
        using var result = new MemoryStream();
        result.WriteByte(1);
        using (var zlib = new ZLibStream(result, CompressionLevel.Optimal, leaveOpen: true))
            zlib.Write(message.AsSpan(1));

        return result.ToArray();
    }

    public static byte[] Decompress(byte[] message)
    {
        using var zlib = new ZLibStream(new MemoryStream(message, 1, message.Length - 1), CompressionMode.Decompress);
        using var result = new MemoryStream();
        zlib.CopyTo(result);
        return result.ToArray();
    }
}
