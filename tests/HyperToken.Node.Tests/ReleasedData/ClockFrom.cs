namespace HyperToken.Node.Tests.ReleasedData;

/// <summary>A wall clock that begins at a date, so that nothing in a released file has expired, whenever the test runs.</summary>
internal sealed class ClockFrom(DateTimeOffset start) : TimeProvider
{
    private readonly long _created = System.GetTimestamp();

    public override DateTimeOffset GetUtcNow() => start + GetElapsedTime(_created);
}
