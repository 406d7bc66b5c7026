namespace HyperToken.EndToEnd.Tests;

/// <summary>Waits for what takes a moment, and not for ever.</summary>
internal static class Poll
{
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    /// <param name="condition">What has to become true.</param>
    /// <param name="state">Says how far it is, where it does not.</param>
    public static Task UntilAsync(Func<bool> condition, Func<string> state) => UntilAsync(() => Task.FromResult(condition()), state);

    /// <param name="condition">What has to become true.</param>
    /// <param name="state">Says how far it is, where it does not.</param>
    public static async Task UntilAsync(Func<Task<bool>> condition, Func<string> state)
    {
        var deadline = DateTime.UtcNow + Timeout;
        while (!await condition())
        {
            Assert.True(DateTime.UtcNow < deadline, $"Not within {Timeout.TotalSeconds} s: {state()}");
            await Task.Delay(20);
        }
    }
}
