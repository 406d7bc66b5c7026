using System.Collections.Concurrent;
using System.Diagnostics;
using HyperToken.Peers;

namespace HyperToken.EndToEnd.Tests.Applications;

/// <summary>Thirty leaves that offer 2.5 times as much for a minute as three supernodes with uplinks of 200 KB/s can pass on.</summary>
internal static class BusyLeaves
{
    private const int Leaves = 30;
    private const int Offered = 188;
    private const int Length = 16_000;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1) / Offered;

    /// <summary>Nothing is repaired later than this.</summary>
    private static readonly TimeSpan RepairTime = TimeSpan.FromMinutes(2);

    public static async Task RunAsync(string[] seeds)
    {
        using var system = Embedded.CreateSystem();
        var delays = new ConcurrentQueue<TimeSpan>();
        var leaves = new HyperTokenPeer[Leaves];
        for (var i = 0; i < Leaves; i++)
        {
            leaves[i] = await Embedded.JoinAsLeafAsync(system, seeds[i % seeds.Length]);
            await leaves[i].SubscribeAsync(peerEvent =>
            {
                if (peerEvent is MessageReceived message)
                    delays.Enqueue(Stopwatch.GetElapsedTime(BitConverter.ToInt64(message.Body.Payload.Span)));
            });
        }

        foreach (var leaf in leaves)
        {
            while ((await leaf.InspectAsync()).Role?.Snapshot.Supernodes.Count != seeds.Length)
                await Task.Delay(Interval);
        }

        await Embedded.PauseAsync("attached");
        var accepted = await OfferAsync(leaves);
        Console.WriteLine($"accepted: {accepted}, refused: {Offered - accepted}");

        var expected = accepted * (Leaves - 1);
        for (var waited = Stopwatch.StartNew(); delays.Count < expected && waited.Elapsed < RepairTime;)
            await Task.Delay(Interval);

        var seconds = delays.Select(delay => delay.TotalSeconds).Order().ToArray();
        Console.WriteLine($"missing: {expected - seconds.Length} of {expected}; "
            + $"from the call, the median takes {seconds[seconds.Length / 2]:0.0} s, and the slowest {seconds[^1]:0.0} s");
    }

    private static async Task<int> OfferAsync(HyperTokenPeer[] leaves)
    {
        var calls = new List<Task<bool>>();
        using var pace = new PeriodicTimer(Interval);
        while (calls.Count < Offered && await pace.WaitForNextTickAsync())
            calls.Add(TryBroadcastAsync(leaves[calls.Count % Leaves]));

        return (await Task.WhenAll(calls)).Count(isAccepted => isAccepted);
    }

    private static async Task<bool> TryBroadcastAsync(HyperTokenPeer leaf)
    {
        var payload = new byte[Length];
        BitConverter.TryWriteBytes(payload, Stopwatch.GetTimestamp());
        try
        {
            await leaf.BroadcastAsync("load", payload);
            return true;
        }
        catch (PeerBusyException)
        {
            return false;
        }
    }
}
