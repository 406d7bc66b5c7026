namespace HyperToken.Tests.Shared;

/// <summary>Polls a condition, and fails the test after a time-out.</summary>
internal static class Patience
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    public static Task UntilAsync(Func<bool> holds, string what) => UntilAsync(() => Task.FromResult(holds()), what);

    public static async Task UntilAsync(Func<Task<bool>> holds, string what)
    {
        var deadline = DateTime.UtcNow + Limit;
        while (!await holds())
        {
            Assert.True(DateTime.UtcNow < deadline, $"{what}: not within {Limit.TotalSeconds} s.");
            await Task.Delay(20);
        }
    }
}
