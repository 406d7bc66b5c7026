using System.Net;
using System.Text.Json;
using Akka.Actor;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Rooms;

namespace HyperToken.Browser.Tests;

/// <summary>
/// A relay with a validator and server code. It is the program of this assembly, because it has to run on the browser's machine.
/// </summary>
internal static class Referee
{
    public const string EchoRoom = "ECHO-2345";

    public static NodeProcess Start(Browser browser) => NodeProcess.StartProgram(browser.Machine, typeof(Referee).Assembly.Location, []);

    public static async Task Main()
    {
        using var keys = KeyPair.Generate();
        using var system = ActorSystem.Create("referee");
        await using var server = await RelayServer.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        var address = $"ws://{server.Endpoint}";
        var peer = await HyperTokenExtension.For(system).StartPeerAsync(new PeerOptions { Keys = keys, Address = $"{address}/overlay" });
        var settings = new ClientSettings
        {
            Validator = (request, _) => new(Judge(request)),
            ValidatorTimeout = Poll.Timeout,

            // A page that has to wait for the rate limit would merge its writes.
            MessageLimit = null,
        };
        await server.ServeAsync(peer, settings);
        await peer.JoinAsync();
        await using var room = await peer.JoinRoomAsync(EchoRoom, new RoomOptions { Handler = SendBackAsync });
        Console.WriteLine(JsonSerializer.Serialize(new { @event = "ready", clients = address }));
        await Console.In.ReadToEndAsync();
    }

    private static Task SendBackAsync(RoomEvent roomEvent) =>
        roomEvent is RoomEvent.Message message ? message.Room.SendAsync(message.From, message.Type, message.Payload) : Task.CompletedTask;

    private static MessageVerdict Judge(ValidationRequest request)
    {
        if ($"{request.Value ?? request.Payload}" == "junk")
            return MessageVerdict.Reject("No junk.");

        var lowersScore = request.Key == "score" && (request.Value?.GetInt32() ?? 0) < request.CurrentValue?.GetInt32();
        return lowersScore ? MessageVerdict.Reject("The score only rises.") : MessageVerdict.Accept;
    }
}
