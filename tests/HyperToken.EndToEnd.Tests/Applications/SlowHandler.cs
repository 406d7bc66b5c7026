using HyperToken.Peers;

namespace HyperToken.EndToEnd.Tests.Applications;

/// <summary>A leaf with two handlers. One takes 200 ms for each message, until the other has had them all.</summary>
internal static class SlowHandler
{
    public const int Messages = 15_000;

    public static async Task RunAsync(string seed)
    {
        using var system = Embedded.CreateSystem();
        var leaf = await Embedded.JoinAsLeafAsync(system, seed);
        using var hasAll = new ManualResetEventSlim();
        var fast = 0;
        var slow = 0;
        var missed = 0L;
        await leaf.SubscribeAsync(peerEvent =>
        {
            if (peerEvent is MessageReceived && ++fast % 100 == 0)
                Console.WriteLine($"fast: {fast}.");
            if (fast == Messages)
                hasAll.Set();
        });
        await leaf.SubscribeAsync(peerEvent =>
        {
            missed += (peerEvent as MessagesMissed)?.Count ?? 0;
            slow += peerEvent is MessageReceived ? 1 : 0;
            if (slow + missed == Messages)
                Console.WriteLine($"slow: {slow} handled, {missed} missed");

            hasAll.Wait(TimeSpan.FromMilliseconds(200));
        });
        await Embedded.PauseAsync("subscribed");
    }
}
