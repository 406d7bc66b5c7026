using HyperToken.Node.Configuration;
using HyperToken.Overlay.Handshake;
using HyperToken.UserInput;

namespace HyperToken.Node.CommandLine;

/// <summary>Reads secrets from files. On the command line, other users of the machine could see them.</summary>
internal static class SecretFile
{
    /// <param name="option">The option that names the file.</param>
    /// <param name="path">The file.</param>
    /// <exception cref="UsageException">The file cannot be read, or holds no good secret.</exception>
    public static string Read(string option, string path)
    {
        try
        {
            var secret = SavedText.Read(path).Trim();
            if (secret.Length == 0)
                throw new UsageException($"{option} {path} is empty. Make a secret with: openssl rand -hex 32 > {path}");

            return ProblemOf(secret) is { } problem ? throw new UsageException($"{option} {path} is not a good secret: {problem}") : secret;
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UsageException($"{option} {path} cannot be read: {unreadable.Message} Name a readable file.");
        }
    }

    /// <summary>Writes the file of <see cref="CommonOptions.Secret"/> as a setting; nothing, if there is no file.</summary>
    /// <exception cref="UsageException">The file cannot be read, or holds no good secret.</exception>
    public static string ToNetworkSecret(string? path) => ToSetting("hypertoken.network-secret", "--secret-file", path);

    /// <summary>Writes a secret from a file as a setting in HOCON; nothing, if there is no file.</summary>
    /// <exception cref="UsageException">The file cannot be read, or holds no good secret.</exception>
    public static string ToSetting(string setting, string option, string? path) =>
        path is null ? "" : $"{setting} = {HoconVariables.Quote(Read(option, path))}\n";

    /// <summary>Says what is wrong without showing any of the secret; null if nothing is.</summary>
    private static string? ProblemOf(string secret)
    {
        var rule = $"A secret has at least {NetworkSecret.MinLength} printable ASCII characters without spaces.";
        if (SavedText.ProblemOf(secret) is { } encoding)
            return $"it {encoding}";
        if (secret.Contains('\n', StringComparison.Ordinal))
            return $"it has more than one line. {rule}";
        if (secret.AsSpan().IndexOfAnyExceptInRange('!', '~') is >= 0 and var at)
            return $"character {at + 1} is not allowed. {rule}";

        return secret.Length < NetworkSecret.MinLength ? $"it has only {secret.Length} characters. {rule}" : null;
    }
}
