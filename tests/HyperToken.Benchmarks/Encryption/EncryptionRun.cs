using System.Diagnostics;
using System.Globalization;
using System.Net;
using Akka.Actor;
using HyperToken.Benchmarks.Cluster;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;
using HyperToken.Relay.Overlay;
using HyperToken.Transport;
using HyperToken.Transport.Sockets;

namespace HyperToken.Benchmarks.Encryption;

/// <summary>
/// Measures two networks of peers in turns: one with default links, and one with <c>hypertoken.link.encryption = off</c>.
/// </summary>
internal static class EncryptionRun
{
    private const int Peers = 5;
    private const int Messages = 30_000;
    private const int Dials = 200;
    private const int WarmUpRounds = 3;
    private const int Rounds = 5;
    private static readonly Payload Payload = Payload.Bytes(256);
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromMinutes(2);

    public static async Task<int> RunAsync()
    {
        var count = new DeliveryCount();
        await using var plain = await Network.StartAsync("off", count);
        await using var encrypted = await Network.StartAsync("on", count);
        Console.WriteLine($"""
            {Peers} peers, messages of 256 bytes. Medians of {Rounds} rounds, {Environment.ProcessorCount} cores.

            | figure | plain | encrypted | ratio | lowest to highest |
            | --- | --: | --: | --: | --: |
            """);
        foreach (var (inFlight, publishers) in ((int, int)[])[(1024, 1), (1024, Peers), (64, 1), (64, Peers)])
        {
            var load = $"{inFlight} in flight, {(publishers == 1 ? "one" : "all")}";
            await CompareAsync(
                $"{load}: deliveries a second",
                $"{load}: µs of CPU time a delivery",
                network => PublishAsync(network, count, publishers, inFlight));
        }

        await CompareAsync("opening a link: ms", "opening a link: ms of CPU time on both sides", DialAsync);
        return 0;

        async Task CompareAsync(string first, string second, Func<Network, Task<double[]>> measure)
        {
            var rounds = new List<(double[] Plain, double[] Encrypted)>();
            while (rounds.Count < WarmUpRounds + Rounds)
                rounds.Add((await measure(plain), await measure(encrypted)));

            foreach (var (index, name) in ((string[])[first, second]).Index())
            {
                var ratio = new Ratio(
                    name,
                    MoreIsBetter: false,
                    [.. rounds.Skip(WarmUpRounds).Select(round => (round.Plain[index], round.Encrypted[index]))]);
                Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                    $"| {name} | {ratio.Theirs:#,0.##} | {ratio.Ours:#,0.##} | {ratio.Median:0.00} | {ratio.Each.Min():0.00} to "
                    + $"{ratio.Each.Max():0.00} |"));
            }
        }
    }

    private static async Task<double[]> PublishAsync(Network network, DeliveryCount count, int publishers, int inFlight)
    {
        count.Begin(Messages, Peers - 1, inFlight);
        var (began, cpu) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
        for (var number = 0; number < Messages && await count.WaitForCapacityAsync(DeliveryTimeout); number++)
            _ = network.Peers[number % publishers].BroadcastAsync("talk", (byte[])Payload.Create(number));

        const double Deliveries = Messages * (Peers - 1);
        return await count.WaitForAllAsync(DeliveryTimeout)
            ?
            [
                Deliveries / Stopwatch.GetElapsedTime(began).TotalSeconds,
                (Environment.CpuUsage.TotalTime - cpu).TotalMicroseconds / Deliveries,
            ]
            : throw new TimeoutException("Some messages were lost.");
    }

    /// <summary>Opens connections one after another, each with mutual authentication.</summary>
    private static async Task<double[]> DialAsync(Network network)
    {
        var listener = network.Peers[0];
        using var keys = KeyPair.Generate();
        var dialler = new UrlDialler(new PeerAuthentication(keys, listener.Settings), listener.Settings.Link);
        var (began, cpu) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
        for (var i = 0; i < Dials; i++)
            (await dialler.DialAsync(listener.Contact.Address, listener.Id, CancellationToken.None)).Stream.Close(LinkCloseReason.Leaving);

        return
        [
            Stopwatch.GetElapsedTime(began).TotalMilliseconds / Dials,
            (Environment.CpuUsage.TotalTime - cpu).TotalMilliseconds / Dials,
        ];
    }

    private sealed class Network : IAsyncDisposable
    {
        private readonly List<(ActorSystem System, OverlayListener Listener)> _hosts = [];

        public List<HyperTokenPeer> Peers { get; } = [];

        public static async Task<Network> StartAsync(string encryption, DeliveryCount count)
        {
            var network = new Network();
            while (network.Peers.Count < EncryptionRun.Peers)
            {
                var listener = await OverlayListener.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
                var system = ActorSystem.Create(
                    "links", $"akka {{ loglevel = OFF, stdout-loglevel = OFF }}\nhypertoken.link.encryption = {encryption}");
                var peer = await system.HyperToken().StartPeerAsync(new PeerOptions { Address = $"ws://{listener.Endpoint}" });
                listener.Serve(peer);
                await peer.SubscribeAsync(OnEvent);
                await peer.JoinAsync([.. network.Peers.Take(1).Select(first => first.Contact)]);
                network._hosts.Add((system, listener));
                network.Peers.Add(peer);
            }

            return network;

            void OnEvent(IPeerEvent peerEvent)
            {
                if (peerEvent is MessageReceived message)
                    count.OnReceived(message.Body.Payload.ToArray());
            }
        }

        public async ValueTask DisposeAsync()
        {
            await Task.WhenAll(_hosts.Select(host => host.System.Terminate()));
            await Task.WhenAll(_hosts.Select(host => host.Listener.DisposeAsync().AsTask()));
        }
    }
}
