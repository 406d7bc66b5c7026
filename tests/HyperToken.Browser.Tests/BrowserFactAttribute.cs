namespace HyperToken.Browser.Tests;

/// <summary>
/// A test with a real browser. It is skipped where there is none, unless the environment variable <c>HYPERTOKEN_REQUIRE_BROWSER</c> is 1.
/// </summary>
public sealed class BrowserFactAttribute : FactAttribute
{
    public BrowserFactAttribute() => Skip = IsRequired ? null : Browser.SkipReason;

    /// <summary>Whether tests fail where they would be skipped.</summary>
    internal static bool IsRequired { get; } = Environment.GetEnvironmentVariable("HYPERTOKEN_REQUIRE_BROWSER") == "1";

    /// <summary>The folder <c>node_modules</c> of <c>tests/browser</c>, if an environment variable names it.</summary>
    internal static string? NodePackages { get; } = Environment.GetEnvironmentVariable("BROWSER_TEST_PACKAGES");

    /// <summary>Whether the test needs <see cref="NodePackages"/>, too.</summary>
    public bool NeedsNodePackages
    {
        get;
        init
        {
            field = value;
            if (value && !IsRequired && NodePackages is null)
                Skip ??= "BROWSER_TEST_PACKAGES does not name the packages of tests/browser";
        }
    }

    /// <summary>Whether the test needs the <see cref="ReleasedPrograms"/>, too.</summary>
    public bool NeedsRelease
    {
        get;
        init
        {
            field = value;
            if (value)
                Skip ??= ReleasedPrograms.SkipReason;
        }
    }

    /// <summary>Why the test is skipped in Firefox, if it is.</summary>
    public string? NotInFirefox
    {
        get;
        init
        {
            field = value;
            if (Browser.IsFirefox)
                Skip ??= value;
        }
    }

    /// <summary>Whether the test needs coturn, too.</summary>
    public bool NeedsTurn
    {
        get;
        init
        {
            field = value;
            if (value && !IsRequired && Browser.Find("turnserver") is null)
                Skip ??= "coturn is not installed";
        }
    }

    /// <summary>Whether the test needs Firefox, too.</summary>
    public bool NeedsFirefox
    {
        get;
        init
        {
            field = value;
            if (value && !IsRequired && Browser.Find(Browser.Firefox) is null)
                Skip ??= $"{Browser.Firefox} is not installed";
        }
    }
}
