namespace HyperToken.EndToEnd.Tests;

/// <summary>Polls a condition, with a time-out.</summary>
internal static class Poll
{
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    /// <param name="condition">The condition to wait for.</param>
    /// <param name="state">Describes the current state after a time-out.</param>
    public static Task UntilAsync(Func<bool> condition, Func<string> state) => UntilAsync(() => Task.FromResult(condition()), state);

    /// <param name="condition">The condition to wait for.</param>
    /// <param name="state">Describes the current state after a time-out.</param>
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
