using System.Net;
using Akka.Actor;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;
using HyperToken.Relay.Overlay;
using HyperToken.Seeds;

namespace HyperToken.MultiNode.PeerGroups;

/// <summary>
/// Runs several peers with sockets of their own, so that a large network needs few processes. It answers each line of its input with one
/// line, and uses only what <c>f8387604</c> offers.
/// </summary>
internal sealed class PeerGroupProgram
{
    public const string Flag = "--peer-group";

    /// <summary>Starts the lines that are answers, and not the log.</summary>
    public const string AnswerPrefix = "= ";

    /// <summary>Stands for a missing argument.</summary>
    public const string None = "-";

    private readonly List<HyperTokenPeer> _peers = [];
    private readonly List<Task> _joins = [];
    private readonly HashSet<PeerId> _receivers = [];

    /// <param name="host">The IP address to listen on, or <see cref="None"/> for leaves.</param>
    /// <param name="count">The number of peers.</param>
    /// <param name="bootstrap">The address to join through, or <see cref="None"/> if the first peer starts the network.</param>
    /// <param name="settings">HOCON.</param>
    public static async Task<int> RunAsync(string host, int count, string bootstrap, string settings)
    {
        using var system = ActorSystem.Create(
            "peers", $"{settings}\nakka.loglevel = WARNING\nhypertoken {{ open = on, claims.in-memory = on }}");
        var program = new PeerGroupProgram();
        for (var i = 0; i < count; i++)
        {
            var peer = await program.StartAsync(system, host, bootstrap);
            bootstrap = bootstrap == None ? peer.Contact.Address : bootstrap;
        }

        while (await Console.In.ReadLineAsync() is { } line)
            Console.WriteLine(AnswerPrefix + await program.AnswerAsync(line.Split(' ')));

        return 0;
    }

    private async Task<HyperTokenPeer> StartAsync(ActorSystem system, string host, string bootstrap)
    {
        var listener = host == None ? null : await OverlayListener.StartAsync(new IPEndPoint(IPAddress.Parse(host), port: 0));
        var address = listener is null ? null : $"ws://{listener.Endpoint}{OverlayListener.Path}";
        var peer = await system.HyperToken().StartPeerAsync(new PeerOptions { Keys = KeyPair.Generate(), Address = address });
        listener?.Serve(peer);
        _peers.Add(peer);
        await peer.SubscribeAsync(received => OnEvent(peer, received));
        var seeds = await SeedKeeper.StartAsync(peer, new SeedOptions { Sources = bootstrap == None ? [] : [SeedSource.Parse(bootstrap)] });
        _joins.Add(seeds.Tried);
        return peer;
    }

    private void OnEvent(HyperTokenPeer peer, IPeerEvent received)
    {
        lock (_receivers)
        {
            if (received is MessageReceived { Body.Type: "broadcast" })
                _receivers.Add(peer.Id);
        }
    }

    private async Task<string> AnswerAsync(string[] words)
    {
        switch (words)
        {
            case ["address"]:
                return _peers[0].Contact.Address;
            case ["ids"]:
                return string.Join(' ', _peers.Select(peer => peer.Id));
            case ["roles"]:
                return string.Join(' ', (await Task.WhenAll(_peers.Select(peer => peer.InspectAsync()))).Select(RoleOf));
            case ["send", .. var targets]:
                // A peer that has not joined yet knows no route.
                await Task.WhenAll(_joins);
                return string.Join(' ', await Task.WhenAll(targets.Select(SendFromEveryPeerAsync)));
            case ["broadcast"]:
                await _peers[^1].BroadcastAsync("broadcast", new byte[1]);
                return "";
            case ["receivers"]:
                lock (_receivers)
                    return $"{_receivers.Count}";
            case ["count"]:
                var count = await _peers[^1].BroadcastAcknowledgedAsync("count", new byte[1], TimeSpan.FromSeconds(20));
                return $"{count.Reached} {(count.IsComplete ? "complete" : "incomplete")}";
            case ["claim", var key]:
                return $"{(await _peers[^1].ClaimAsync(key, new byte[1], DateTimeOffset.UtcNow.AddHours(1))).Keepers}";
            default:
                throw new ArgumentException($"'{string.Join(' ', words)}' is not a command.", nameof(words));
        }
    }

    /// <summary>A server shows its number of primary leaves, and a leaf whether it has a supernode.</summary>
    private static string RoleOf(PeerReport report) => report.Self.Mode == ContactMode.Server
        ? $"{report.Role?.Snapshot.PrimaryLeaves.Count ?? 0}"
        : report.Role?.Snapshot.Primary is null ? "alone" : "leaf";

    private async Task<string> SendFromEveryPeerAsync(string target)
    {
        var id = new PeerId(Convert.FromHexString(target));
        var senders = _peers.Where(peer => peer.Id != id);
        return string.Join(' ', await Task.WhenAll(senders.Select(peer => peer.SendAsync(id, "send", new byte[1]))));
    }
}
