using System.Diagnostics;
using Akka.Actor;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;

namespace HyperToken.Benchmarks.Claims;

/// <summary>The process that makes and finds claims: a leaf with the default settings.</summary>
/// <param name="peer">Its peer.</param>
/// <param name="stored">The number of coins that the keepers have already.</param>
internal sealed class ClaimAuthor(HyperTokenPeer peer, int stored)
{
    public const string Verb = "claims-author";

    public static readonly byte[] Value = "to Bob"u8.ToArray();

    private static readonly TimeSpan JoinTimeout = TimeSpan.FromMinutes(2);

    private int _stored = stored;
    private int _asked;

    public static string KeyOf(int coin) => $"coin {coin}";

    public static Task<int> RunAsync(int stored) => ChildProcess.ServeAsync(async () =>
    {
        var system = ActorSystem.Create("author", "akka.loglevel = WARNING");
        return new ClaimAuthor(await system.HyperToken().StartPeerAsync(new PeerOptions { Keys = KeyPair.Generate() }), stored).AnswerAsync;
    });

    /// <summary>Keeps some calls running for a time. A call is complete if it has its verdict, and all keepers have the claim.</summary>
    private static async Task<Load> RunAsync(Func<Task<ClaimResult>> call, int milliseconds, int callers, int keepers)
    {
        var clock = Stopwatch.StartNew();
        int calls = 0, incomplete = 0;
        await Task.WhenAll(Enumerable.Range(0, callers).Select(_ => Task.Run(async () =>
        {
            while (clock.ElapsedMilliseconds < milliseconds)
            {
                var result = await call();
                Interlocked.Increment(ref calls);
                if (result.Verdict != ClaimVerdict.Claimed || result.Keepers != keepers)
                    Interlocked.Increment(ref incomplete);
            }
        })));
        return new Load(calls, incomplete, clock.Elapsed.TotalSeconds);
    }

    private async Task<object?> AnswerAsync(string[] command)
    {
        if (command is not [("claim" or "find") and var verb, var milliseconds, var callers, var keepers])
            return await JoinAsync(command[1..]);

        return await RunAsync(verb == "claim" ? ClaimAsync : FindAsync, int.Parse(milliseconds), int.Parse(callers), int.Parse(keepers));
    }

    private Task<ClaimResult> ClaimAsync() =>
        peer.ClaimAsync(KeyOf(Interlocked.Increment(ref _stored) - 1), Value, DateTimeOffset.UtcNow.AddDays(30));

    private Task<ClaimResult> FindAsync() => peer.FindClaimAsync(KeyOf(Interlocked.Increment(ref _asked) % _stored));

    /// <summary>Returns once all keepers answer, and give a verdict.</summary>
    private async Task<object?> JoinAsync(string[] keepers)
    {
        await peer.JoinAsync(await peer.IntroduceAsync(keepers[0]));
        using var timeout = new CancellationTokenSource(JoinTimeout);
        while (await peer.FindClaimAsync("no coin") is var found
            && (found.Verdict == ClaimVerdict.Undecided || found.Answers < keepers.Length))
        {
            await Task.Delay(100, timeout.Token);
        }

        return null;
    }
}
