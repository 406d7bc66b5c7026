using HyperToken.Common.UserInput;
using HyperToken.Configuration;
using HyperToken.Node.Configuration;
using HyperToken.Overlay.Handshake;

namespace HyperToken.Node.CommandLine;

/// <summary>Reads secrets from files. On the command line, other users of the machine could see them.</summary>
internal static class SecretFile
{
    private static readonly string Rule = $"A secret has at least {NetworkSecret.MinLength} printable ASCII characters without spaces.";

    /// <summary>Reads the secrets of a file, one on each line.</summary>
    /// <param name="option">The option that names the file.</param>
    /// <param name="path">The file.</param>
    /// <param name="maxCount">The maximum number of secrets.</param>
    /// <exception cref="UsageException">The file cannot be read, or contains no valid secret.</exception>
    public static string[] Read(string option, string path, int maxCount)
    {
        try
        {
            var secrets = InputFile.ReadText(path).Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
            if (secrets.Length == 0)
                throw new UsageException($"{option} {path} is empty. Delete it, and run: hypertoken new-secret {path}");

            var problem = secrets.Length > maxCount ? $"it has more than {(maxCount == 1 ? "one line" : $"{maxCount} lines")}. {Rule}"
                : secrets is [var only] ? ProblemOf(only)
                : secrets.Any(secret => secret is ['#', ..] or ['/', '/', ..])
                    ? "a line looks like a comment, but would count as a secret. Delete it."
                : secrets.Select((secret, index) => ProblemOf(secret) is { } found
                    ? $"in secret {index + 1} of {secrets.Length}, {found}"
                    : null).FirstOrDefault(found => found is not null);
            return problem is null ? secrets : throw new UsageException($"{option} {path} is not a good secret: {problem}");
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UsageException($"{option} {path} cannot be read: {unreadable.Message} Name a readable file.");
        }
    }

    /// <summary>Converts the file of <see cref="CommonOptions.Secret"/> to a HOCON setting; empty if there is no file.</summary>
    /// <exception cref="UsageException">The file cannot be read, or contains no valid secret.</exception>
    public static string ToNetworkSecretHocon(string? path) =>
        ToHocon("hypertoken.network-secret", "--secret-file", path, SettingsReader.MaxSecrets);

    /// <summary>Converts the secrets in a file to a HOCON setting; empty if there is no file.</summary>
    /// <exception cref="UsageException">The file cannot be read, or contains no valid secret.</exception>
    public static string ToHocon(string setting, string option, string? path, int maxCount) =>
        path is null ? "" : $"{setting} = {HoconVariables.Quote(string.Join(' ', Read(option, path, maxCount)))}\n";

    /// <summary>Describes why a secret is invalid without revealing any of it; null if it is valid.</summary>
    private static string? ProblemOf(string secret) =>
        secret.AsSpan().IndexOfAnyExceptInRange('!', '~') is >= 0 and var at ? $"character {at + 1} is not allowed. {Rule}"
        : secret.Length < NetworkSecret.MinLength ? $"it has only {secret.Length} characters. {Rule}"
        : null;
}
