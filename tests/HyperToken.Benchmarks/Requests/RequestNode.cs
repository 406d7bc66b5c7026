using System.Net;
using Akka.Actor;
using HyperToken.Benchmarks.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Relay.Overlay;

namespace HyperToken.Benchmarks.Requests;

/// <summary>A peer with the default settings, which echoes requests, and sends its own to the peer that it has joined.</summary>
internal sealed class RequestNode(ActorSystem system)
{
    public const string Verb = "requests-node";

    private const string Type = "echo";

    private HyperTokenPeer? _peer;
    private PeerId _other;

    public static Task<int> RunAsync() =>
        ChildProcess.ServeAsync(async () => new RequestNode(ActorSystem.Create("node", "akka.loglevel = WARNING")).AnswerAsync);

    private async Task<object?> AnswerAsync(string[] command)
    {
        if (command is not [not "join", var milliseconds, var callers, _, var bytes])
            return await JoinAsync(command[1..]);

        var request = new byte[int.Parse(bytes)];
        return await Load.RepeatAsync(
            async _ => (await _peer!.AskAsync<ReadOnlyMemory<byte>>(_other, Type, request)).Span.SequenceEqual(request),
            int.Parse(milliseconds),
            int.Parse(callers));
    }

    private async Task<string> JoinAsync(string[] addresses)
    {
        var listener = await OverlayListener.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        _peer = await system.HyperToken().StartPeerAsync(new PeerOptions { Address = $"ws://{listener.Endpoint}" });
        listener.Serve(_peer);
        _peer.Answer<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>(Type, (request, _) => request);
        var others = await Task.WhenAll(addresses.Select(_peer.IntroduceAsync));
        await _peer.JoinAsync(others);
        _other = others.FirstOrDefault()?.Id ?? default;
        return _peer.Contact.Address;
    }
}
