using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Text.Json;
using HyperToken.Peers;
using HyperToken.Relay.Overlay;

namespace HyperToken.EndToEnd.Tests.Applications;

/// <summary>
/// A heavy publisher, which broadcasts 8 KB in an awaited loop, or a light one, which broadcasts 100 bytes twice a second. A light one
/// stays silent in the second of two rounds. Processes on one machine share the clock of <see cref="Stopwatch"/>.
/// </summary>
internal sealed class UnequalPublisher(HyperTokenPeer peer, string kind)
{
    public const string Heavy = "heavy";
    public const string Light = "light";

    private const int LightPublishers = 3;
    private const int HeavyBytes = 8_000;
    private const int LightBytes = 100;
    private const int LightCalls = 60;

    private static readonly TimeSpan LightInterval = TimeSpan.FromSeconds(0.5);

    public static TimeSpan Round { get; } = LightCalls * LightInterval;

    private readonly ConcurrentQueue<(string Kind, long CalledAt, long ArrivedAt)> _arrivals = new();

    public static async Task RunAsync(string seed, string listen, string kind)
    {
        using var system = Embedded.CreateSystem();
        await using var listener = await OverlayListener.StartAsync(IPEndPoint.Parse(listen));
        await new UnequalPublisher(await Embedded.ListenAsync(system, listener, seed), kind).RunAsync();
    }

    private async Task RunAsync()
    {
        await peer.SubscribeAsync(peerEvent =>
        {
            if (peerEvent is MessageReceived { Body: var body })
                _arrivals.Enqueue((body.Type, BitConverter.ToInt64(body.Payload.Span), Stopwatch.GetTimestamp()));
        });
        await Embedded.PauseAsync("joined");

        var beganAt = Stopwatch.GetTimestamp();
        var refused = await (kind == Heavy ? PublishHeavyAsync() : PublishLightAsync());
        if (kind == Light)
            await Task.Delay(Round);

        var expected = LightCalls * (kind == Heavy ? LightPublishers : LightPublishers - 1);
        await Embedded.PauseAsync($"report: {JsonSerializer.Serialize(Summarize(beganAt, refused, expected))}");
    }

    private async Task<int> PublishHeavyAsync()
    {
        var refused = 0;
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < 2 * Round;)
            refused += await TryBroadcastAsync(HeavyBytes) ? 0 : 1;

        return refused;
    }

    private async Task<int> PublishLightAsync()
    {
        List<Task<bool>> calls = [];
        using var pace = new PeriodicTimer(LightInterval);
        while (calls.Count < LightCalls && await pace.WaitForNextTickAsync())
            calls.Add(TryBroadcastAsync(LightBytes));

        return (await Task.WhenAll(calls)).Count(isAccepted => !isAccepted);
    }

    private async Task<bool> TryBroadcastAsync(int length)
    {
        var payload = new byte[length];
        BitConverter.TryWriteBytes(payload, Stopwatch.GetTimestamp());
        try
        {
            await peer.BroadcastAsync(kind, payload);
            return true;
        }
        catch (PeerBusyException)
        {
            return false;
        }
    }

    private Report Summarize(long beganAt, int refused, int expected)
    {
        var light = _arrivals.Where(each => each.Kind == Light).ToArray();
        var heavy = _arrivals.Where(each => each.Kind == Heavy).Select(each => each.ArrivedAt).ToArray();
        var heavyByRound = heavy.ToLookup(at => (int)(Stopwatch.GetElapsedTime(beganAt, at) / Round));
        return new Report(
            refused,
            Missing: expected - light.Length,
            Seconds: Array.ConvertAll(light, each => Stopwatch.GetElapsedTime(each.CalledAt, each.ArrivedAt).TotalSeconds),
            HeavyAhead: Array.ConvertAll(light, each => heavy.Count(at => at > each.CalledAt && at < each.ArrivedAt)),
            HeavyBesideLight: heavyByRound[0].Count(),
            HeavyAlone: heavyByRound[1].Count());
    }

    /// <param name="Refused">The calls of this publisher that were refused.</param>
    /// <param name="Missing">The light messages that have not arrived here.</param>
    /// <param name="Seconds">For each light message, the time from the call to its arrival.</param>
    /// <param name="HeavyAhead">For each light message, the heavy ones that have arrived during that time.</param>
    /// <param name="HeavyBesideLight">The heavy messages that have arrived in the first round.</param>
    /// <param name="HeavyAlone">Those of the second round.</param>
    internal sealed record Report(int Refused, int Missing, double[] Seconds, int[] HeavyAhead, int HeavyBesideLight, int HeavyAlone);
}
