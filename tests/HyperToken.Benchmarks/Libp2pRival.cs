using System.Diagnostics;

namespace HyperToken.Benchmarks;

/// <summary>Runs the rivals that are built on js-libp2p.</summary>
internal static class Libp2pRival
{
    private static readonly string Folder = Path.Combine(Comparison.OwnCheckout(), "tests", "load", "libp2p");

    /// <summary>Fetches the packages with npm, unless that was done after the last change of their list.</summary>
    public static async Task InstallAsync()
    {
        var installedAt = File.GetLastWriteTimeUtc(Path.Combine(Folder, "node_modules", ".package-lock.json"));
        if (installedAt > File.GetLastWriteTimeUtc(Path.Combine(Folder, "package.json")))
            return;

        string[] options = ["install", "--ignore-scripts", "--no-audit", "--no-fund", "--no-package-lock", "--loglevel", "error"];
        var program = OperatingSystem.IsWindows() ? "npm.cmd" : "npm";
        using var npm = Process.Start(new ProcessStartInfo(program, options) { WorkingDirectory = Folder })!;
        await npm.WaitForExitAsync();
        if (npm.ExitCode != 0)
            throw new InvalidOperationException($"'npm install' has failed in {Folder}.");
    }

    public static ChildProcess Start(string script, params string[] args) =>
        new("node", [Path.Combine(Folder, script), .. args], new Dictionary<string, string>());
}
