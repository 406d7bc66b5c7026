namespace HyperToken.Tests.Shared;

/// <summary>Polls a condition, and fails the test after a time-out.</summary>
internal static class Poll
{
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    public static Task UntilAsync(Func<bool> condition, string description) => UntilAsync(() => Task.FromResult(condition()), description);

    public static Task UntilAsync(Func<Task<bool>> condition, string description) => UntilAsync(condition, () => description);

    public static async Task UntilAsync(Func<Task<bool>> condition, Func<string> describe)
    {
        var deadline = DateTime.UtcNow + Timeout;
        while (!await condition())
        {
            Assert.True(DateTime.UtcNow < deadline, $"{describe()}: not within {Timeout.TotalSeconds} s.");
            await Task.Delay(20);
        }
    }
}
