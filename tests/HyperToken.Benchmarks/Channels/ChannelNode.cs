using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using Akka.Actor;
using HyperToken.Relay.Overlay;

namespace HyperToken.Benchmarks.Channels;

/// <summary>Some peers with the default settings. Each has its own port, so they reach each other only through sockets.</summary>
internal sealed class ChannelNode(ActorSystem system)
{
    public const string Verb = "channels-node";

    private const string Type = "move";

    /// <summary>The first handshake of a process waits for the compiler.</summary>
    private const string Settings = "akka.loglevel = WARNING, hypertoken.link.handshake-timeout = 30 s";

    private readonly Dictionary<string, HyperTokenPeer> _peers = [];
    private readonly Dictionary<(string Peer, string Topic), PeerChannel> _channels = [];
    private readonly ConcurrentQueue<Delivery> _deliveries = [];
    private readonly FrameTally _frames = new();

    public static Task<int> RunAsync() =>
        ChildProcess.ServeAsync(async () => new ChannelNode(ActorSystem.Create("node", Settings)).AnswerAsync);

    private async Task<object?> AnswerAsync(string[] command) => command switch
    {
        ["start", var peer, .. var addresses] => await StartAsync(peer, addresses),
        ["join", var peer, var topic] => await JoinAsync(peer, topic),
        ["play", var bytes, .. var moves] => await PlayAsync(int.Parse(bytes), moves),
        ["take"] => TakeDeliveries(),
        ["frames"] => _frames.Take(),
        _ => throw new ArgumentException($"No such command: {command[0]}"),
    };

    private async Task<string> StartAsync(string name, string[] addresses)
    {
        var listener = await OverlayListener.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        var peer = await system.HyperToken().StartPeerAsync(new PeerOptions { Address = $"ws://{listener.Endpoint}", Observer = _frames });
        listener.Serve(peer);
        await peer.JoinAsync(await Task.WhenAll(addresses.Select(peer.IntroduceAsync)));
        _peers[name] = peer;
        return peer.Contact.Address;
    }

    private async Task<object?> JoinAsync(string peer, string topic)
    {
        var channel = await _peers[peer].JoinChannelAsync(topic);
        _channels[(peer, topic)] = channel;
        _ = ReadAsync(peer, channel);
        return null;
    }

    private async Task ReadAsync(string peer, PeerChannel channel)
    {
        await foreach (var move in channel.ReadAsync<ReadOnlyMemory<byte>>(Type))
        {
            var sentAt = BinaryPrimitives.ReadInt64LittleEndian(move.Message.Span);
            _deliveries.Enqueue(new Delivery($"{peer} {sentAt}", Stopwatch.GetElapsedTime(sentAt).TotalMilliseconds));
        }
    }

    /// <param name="bytes">The length of a move.</param>
    /// <param name="moves">Each has its time in milliseconds, its peer and its topic, with colons between them.</param>
    private async Task<object?> PlayAsync(int bytes, string[] moves)
    {
        var clock = Stopwatch.StartNew();
        List<Task> calls = [];
        foreach (var move in moves.Select(move => move.Split(':')))
        {
            await Task.Delay((int)Math.Max(0, int.Parse(move[0]) - clock.ElapsedMilliseconds));
            var payload = new byte[bytes];
            Random.Shared.NextBytes(payload);
            BinaryPrimitives.WriteInt64LittleEndian(payload, Stopwatch.GetTimestamp());
            calls.Add(_channels[(move[1], move[2])].BroadcastAsync(Type, payload.AsMemory()));
        }

        await Task.WhenAll(calls);
        return null;
    }

    private List<Delivery> TakeDeliveries()
    {
        List<Delivery> taken = [];
        while (_deliveries.TryDequeue(out var delivery))
            taken.Add(delivery);

        return taken;
    }
}

/// <summary>A move that has reached a member.</summary>
/// <param name="Key">Names the member and the move.</param>
/// <param name="Ms">The time since its publisher's call.</param>
internal sealed record Delivery(string Key, double Ms);
