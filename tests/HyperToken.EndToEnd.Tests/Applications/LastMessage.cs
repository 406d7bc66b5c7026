using System.Net;
using Akka.Actor;
using HyperToken.Overlay.Identity;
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
        var peer = listener is null ? await Embedded.JoinAsLeafAsync(system, seed) : await ListenAsync(system, listener, seed);
        await Embedded.PauseAsync("joined");

        await peer.BroadcastAsync("line", System.Text.Encoding.UTF8.GetBytes(Text));
        if (ending == Ending.Leave)
            await peer.LeaveAsync();
        else if (ending == Ending.Dispose)
            await peer.DisposeAsync();

        await system.Terminate();
    }

    private static async Task<HyperTokenPeer> ListenAsync(ActorSystem system, OverlayListener listener, string seed)
    {
        var peer = await system.HyperToken().StartPeerAsync(
            new PeerOptions { Keys = KeyPair.Generate(), Address = $"ws://{listener.Endpoint}/overlay" });
        listener.Serve(peer);
        await peer.JoinAsync(seed == None ? [] : [await peer.IntroduceAsync($"ws://{seed}")]);
        return peer;
    }
}

/// <summary>How a program ends its peer.</summary>
internal enum Ending
{
    Leave,
    Dispose,
    Terminate,
}
