namespace HyperToken.Overlay.Tests.Support;

/// <summary>The fixed random seed for property tests, so that all machines test the same cases.</summary>
internal static class FixedSeed
{
    public const string Replay = "20020307,1009";
}
