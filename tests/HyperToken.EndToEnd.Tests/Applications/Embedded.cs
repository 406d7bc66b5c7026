using Akka.Actor;
using HyperToken.Overlay.Identity;
using HyperToken.Relay.Overlay;

namespace HyperToken.EndToEnd.Tests.Applications;

/// <summary>The test applications start their peers, and wait for the test, through this class.</summary>
internal static class Embedded
{
    public static ActorSystem CreateSystem() =>
        ActorSystem.Create("app", "akka.loglevel = WARNING, hypertoken { open = on, link.handshake-timeout = 30 s }");

    public static async Task<HyperTokenPeer> JoinAsLeafAsync(ActorSystem system, string seed)
    {
        var leaf = await system.HyperToken().StartPeerAsync(new PeerOptions { Keys = KeyPair.Generate() });
        await leaf.JoinAsync(await leaf.IntroduceAsync($"ws://{seed}"));
        return leaf;
    }

    /// <summary>Starts a peer that others can dial. It founds the network if the seed is <see cref="LastMessage.None"/>.</summary>
    public static async Task<HyperTokenPeer> ListenAsync(
        ActorSystem system, OverlayListener listener, string seed, PeerOptions? options = null)
    {
        var peer = await system.HyperToken().StartPeerAsync(
            (options ?? new PeerOptions()) with { Keys = KeyPair.Generate(), Address = $"ws://{listener.Endpoint}/overlay" });
        listener.Serve(peer);
        await peer.JoinAsync(seed == LastMessage.None ? [] : [await peer.IntroduceAsync($"ws://{seed}")]);
        return peer;
    }

    /// <summary>Prints a line, and waits for <see cref="ApplicationProcess.Continue"/>. It exits if the test is gone.</summary>
    public static async Task PauseAsync(string line)
    {
        Console.WriteLine(line);
        if (await Task.Factory.StartNew(Console.ReadLine, default, TaskCreationOptions.LongRunning, TaskScheduler.Default) is null)
            Environment.Exit(1);
    }
}
