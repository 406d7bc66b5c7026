using System.Net;
using System.Text;
using HyperToken.Inspection;
using HyperToken.Relay.Overlay;

namespace HyperToken.EndToEnd.Tests.Applications;

/// <summary>A server that joins a channel, prints its lines, and broadcasts one when the test lets it go on.</summary>
internal static class ChannelMember
{
    public const string Channel = "table 7";

    public static async Task RunAsync(string seed, string name)
    {
        using var system = Embedded.CreateSystem();
        await using var listener = await OverlayListener.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        var peer = await Embedded.ListenAsync(system, listener, seed);
        await NetworkStatus.StartAsync(peer, name);
        var channel = await peer.JoinChannelAsync(Channel);
        _ = PrintAsync(channel);
        await Embedded.PauseAsync($"listens at {listener.Endpoint}");

        await channel.BroadcastAsync("line", Encoding.UTF8.GetBytes($"from {name}").AsMemory());
        await Embedded.PauseAsync("published");
    }

    private static async Task PrintAsync(PeerChannel channel)
    {
        await foreach (var line in channel.ReadAsync<ReadOnlyMemory<byte>>("line"))
            Console.WriteLine($"got {Encoding.UTF8.GetString(line.Message.Span)}");
    }
}
