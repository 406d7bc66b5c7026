namespace HyperToken.EndToEnd.Tests;

/// <summary>Finds the program of the latest release, which <c>.ci/build-released</c> builds.</summary>
internal static class ReleasedPrograms
{
    /// <summary>It does not begin with <c>HYPERTOKEN_</c>, because the program takes such variables for its options.</summary>
    public const string Variable = "RELEASED_PROGRAMS";

    public static string Folder { get; } = Environment.GetEnvironmentVariable(Variable) ?? "";

    /// <summary>Why tests that need the program are skipped, or null.</summary>
    public static string? SkipReason => Folder.Length == 0 ? $"{Variable} is not set: see .ci/build-released" : null;

    public static string Latest => Path.Combine(Folder, "9c241c00");
}
