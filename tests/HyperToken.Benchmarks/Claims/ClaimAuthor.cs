using Akka.Actor;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;

namespace HyperToken.Benchmarks.Claims;

/// <summary>The process that makes and finds claims, and puts and gets records: a leaf with the default settings.</summary>
/// <param name="peer">Its peer.</param>
/// <param name="stored">The number of coins that the keepers have already.</param>
internal sealed class ClaimAuthor(HyperTokenPeer peer, int stored)
{
    public const string Verb = "claims-author";

    public static readonly byte[] Value = "to Bob"u8.ToArray();

    private static readonly TimeSpan JoinTimeout = TimeSpan.FromMinutes(2);

    private readonly RecordCalls _records = new(peer);
    private int _stored = stored;
    private int _asked;

    public static string KeyOf(int coin) => $"coin {coin}";

    public static Task<int> RunAsync(int stored) => ChildProcess.ServeAsync(async () =>
    {
        var system = ActorSystem.Create("author", "akka.loglevel = WARNING");
        return new ClaimAuthor(await system.HyperToken().StartPeerAsync(new PeerOptions { Keys = KeyPair.Generate() }), stored).AnswerAsync;
    });

    private async Task<object?> AnswerAsync(string[] command)
    {
        if (command is not [var verb and not "join", var milliseconds, var callers, var keepers, var bytes])
            return await JoinAsync(command[1..]);

        Func<int, Task<bool>> call = verb switch
        {
            "claim" => async _ => IsComplete(await ClaimAsync()),
            "find" => async _ => IsComplete(await FindAsync()),
            "put" => caller => _records.PutAsync(caller, int.Parse(bytes)),
            _ => _records.GetAsync,
        };
        return await Load.RepeatAsync(call, int.Parse(milliseconds), int.Parse(callers));

        bool IsComplete(ClaimResult result) => result.Verdict == ClaimVerdict.Claimed && result.Keepers == int.Parse(keepers);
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
