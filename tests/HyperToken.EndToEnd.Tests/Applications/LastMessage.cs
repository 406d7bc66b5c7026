using System.Net;
using HyperToken.Relay.Overlay;

namespace HyperToken.EndToEnd.Tests.Applications;

/// <summary>A program that broadcasts a megabyte, and ends.</summary>
internal static class LastMessage
{
    /// <summary>Stands for a missing address: the peer is a leaf, or the first of its network.</summary>
    public const string None = "-";

    public static string Text { get; } = new('x', 1_000_000);

    public static async Task RunAsync(string seed, string listen, Ending ending)
    {
        using var system = Embedded.CreateSystem();
        await using var listener = listen == None ? null : await OverlayListener.StartAsync(IPEndPoint.Parse(listen));
        var peer = await (listener is null ? Embedded.JoinAsLeafAsync(system, seed) : Embedded.ListenAsync(system, listener, seed));
        await Embedded.PauseAsync("joined");

        await peer.BroadcastAsync("line", System.Text.Encoding.UTF8.GetBytes(Text));
        if (ending == Ending.Leave)
            await peer.LeaveAsync();
        else if (ending == Ending.Kill)
            await peer.KillAsync();

        await system.Terminate();
    }
}

/// <summary>How a program ends its peer.</summary>
internal enum Ending
{
    Leave,
    Kill,
    Terminate,
}
