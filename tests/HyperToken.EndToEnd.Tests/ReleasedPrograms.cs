namespace HyperToken.EndToEnd.Tests;

/// <summary>Finds the folders of the released programs, which <c>.ci/build-released</c> builds.</summary>
internal static class ReleasedPrograms
{
    /// <summary>It does not begin with <c>HYPERTOKEN_</c>, because the program takes such variables for its options.</summary>
    public const string Variable = "RELEASED_PROGRAMS";

    public static string Folder { get; } = Environment.GetEnvironmentVariable(Variable) ?? "";

    /// <summary>Why tests that need the programs are skipped, or null.</summary>
    public static string? SkipReason => Folder.Length == 0 ? $"{Variable} is not set: see .ci/build-released" : null;

    /// <summary>The release that knows neither signatures nor packs.</summary>
    public static string BeforeSignatures => Path.Combine(Folder, "77d5c31");

    /// <summary>The release that signs and checks messages, but knows no packs.</summary>
    public static string BeforePacks => Path.Combine(Folder, "bb3fb8d");

    /// <summary>The first release with log files, named subscriptions and groups.</summary>
    public static string WithLogs => Path.Combine(Folder, "5c140d6a");

    /// <summary>The last release without durable topics, whose relays hold every room.</summary>
    public static string BeforeDurableTopics => Path.Combine(Folder, "2f6d450c");

    /// <summary>The last release that cannot drain, check whether it can be dialled, report a trace, or notice its own sleep.</summary>
    public static string BeforeLifeCycle => Path.Combine(Folder, "f8387604");

    /// <summary>Only the nightly run builds the others, so a test that needs one of those has the trait <c>Run=Nightly</c>.</summary>
    public static string Latest => Path.Combine(Folder, "6b3b4bc2");
}
