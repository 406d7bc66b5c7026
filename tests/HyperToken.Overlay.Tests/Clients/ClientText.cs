using System.Text;
using HyperToken.Overlay.Clients;
using HyperToken.Rooms.Clients;

namespace HyperToken.Overlay.Tests.Clients;

/// <summary>JSON messages from clients, as text.</summary>
internal static class ClientText
{
    public static ClientMessage Read(string json)
    {
        Assert.Null(ClientMessage.TryRead(Encoding.UTF8.GetBytes(json), out var message));
        return message!;
    }

    public static string? ErrorOf(string json)
    {
        var error = ClientMessage.TryRead(Encoding.UTF8.GetBytes(json), out var message);
        Assert.Equal(error is null, message is not null);
        return error;
    }

    public static string Json(this ServerMessage message) => Encoding.UTF8.GetString(message.In(MessageFormat.Json).Span);

    /// <summary>Returns what others receive if "peer-1" sends this message.</summary>
    public static string Relayed(string json) => Read(json).From("peer-1").Json();
}
