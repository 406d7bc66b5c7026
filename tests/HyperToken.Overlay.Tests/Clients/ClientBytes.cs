using HyperToken.Overlay.Clients;
using HyperToken.Rooms.Clients;

namespace HyperToken.Overlay.Tests.Clients;

/// <summary>MessagePack messages from clients, as hexadecimal digits without the flags.</summary>
internal static class ClientBytes
{
    /// <summary>The key and the id that a relay adds for "p1".</summary>
    public const string From = "aa66726f6d506565724964a27031";

    public static byte[] Frame(string hex, byte flags = 0) => [flags, .. Convert.FromHexString(hex.Replace(" ", string.Empty))];

    public static ClientMessage Read(string hex) => Read(Frame(hex));

    public static ClientMessage Read(byte[] frame)
    {
        Assert.Null(ClientMessage.TryRead(frame, out var message));
        return message!;
    }

    public static string? ErrorOf(byte[] frame, int maxBytes = ClientMessage.DefaultMaxBytes)
    {
        var error = ClientMessage.TryRead(frame, out var message, maxBytes);
        Assert.Equal(error is null, message is not null);
        return error;
    }

    public static string? ErrorOf(string hex) => ErrorOf(Frame(hex));

    /// <summary>Returns what binary clients receive if "p1" sends this message.</summary>
    public static string Relayed(string hex)
    {
        var frame = Read(hex).From("p1").In(MessageFormat.Binary).Span;
        Assert.Equal(0, frame[0]);
        return Convert.ToHexStringLower(frame[1..]);
    }

    /// <summary>Returns the value that JSON clients receive if "p1" sends a message {"a": value}.</summary>
    public static string ValueInJson(string hexOfValue)
    {
        var json = Read("81a161" + hexOfValue).From("p1").Json();
        Assert.StartsWith("""{"a":""", json);
        Assert.EndsWith(""","fromPeerId":"p1"}""", json);
        return json["""{"a":""".Length..^""","fromPeerId":"p1"}""".Length];
    }

    /// <summary>Returns the value that binary clients receive if "p1" sends a message {"a": value}.</summary>
    public static string ValueInBinary(string jsonOfValue)
    {
        var hex = Convert.ToHexStringLower(
            ClientText.Read($$"""{"a":{{jsonOfValue}}}""").From("p1").In(MessageFormat.Binary).Span);
        Assert.StartsWith("0082a161", hex);
        Assert.EndsWith(From, hex);
        return hex["0082a161".Length..^From.Length];
    }
}
