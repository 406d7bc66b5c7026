using System.CommandLine;
using HyperToken.Configuration;
using HyperToken.Node.CommandLine;

namespace HyperToken.Node.Inspect;

/// <summary>The options of the verbs that ask an admin endpoint, such as <c>inspect</c> and <c>status</c>.</summary>
internal sealed class AdminRequestOptions
{
    /// <summary>The environment variable with the admin token. Unlike a command line, it is hidden from other users.</summary>
    public const string TokenVariable = "HYPERTOKEN_ADMIN_TOKEN";

    /// <summary>The variable for <c>--admin-token-file</c>. Commands that run in the container of a peer or relay see it.</summary>
    private const string TokenFileVariable = "HYPERTOKEN_ADMIN_TOKEN_FILE";

    private const int MaxWatchSeconds = 86_400;
    private readonly Option<bool> _json = new("--json")
    {
        Description = "Write the answer as one line of JSON to standard output, and nothing else",
    };

    private readonly Option<string?> _token = new("--token")
    {
        Description =
            $"The token that the process requires. Other users can see it here; set the environment variable {TokenVariable} instead",
        HelpName = "TOKEN",
    };

    private readonly Option<int?> _watch = NumberOption.Of("--watch", "Ask again every N seconds until Ctrl-C", min: 1, MaxWatchSeconds);

    /// <summary>Adds the options to a verb.</summary>
    public void AddTo(Command command)
    {
        AddWithoutWatchTo(command);
        command.Options.Add(_watch);
    }

    public void AddWithoutWatchTo(Command command)
    {
        command.Options.Add(_json);
        command.Options.Add(_token);
    }

    /// <summary>The argument that names the admin endpoint, for verbs that take no other argument.</summary>
    public static Argument<string> Url() => new("URL")
    {
        Description = "The address that a peer or relay was given with --admin, or only its port",
        Arity = ArgumentArity.ZeroOrOne,
        DefaultValueFactory = static _ => AdminRequestSettings.DefaultUrl,
    };

    /// <summary>Returns the validated options.</summary>
    /// <exception cref="UsageException">The URL or the token is invalid.</exception>
    public AdminRequestSettings Read(ParseResult parsed, string url) => new()
    {
        Endpoint = AdminRequestSettings.ReadEndpoint(url),
        Token = ReadToken(parsed.GetValue(_token)),
        Json = parsed.GetValue(_json),
        WatchInterval = parsed.GetValue(_watch) is { } seconds ? TimeSpan.FromSeconds(seconds) : null,
    };

    private static string? ReadToken(string? given)
    {
        var token = given ?? Environment.GetEnvironmentVariable(TokenVariable);
        if (string.IsNullOrEmpty(token))
            return Environment.GetEnvironmentVariable(TokenFileVariable) is { Length: > 0 } path && File.Exists(path)
                ? SecretFile.Read(TokenFileVariable, path, SettingsReader.MaxSecrets)[0]
                : null;

        return token.All(character => character is > ' ' and <= '~')
            ? token
            : throw new UsageException(
                $"the token of {(given is null ? TokenVariable : "--token")} has invalid characters; "
                + "a token is printable ASCII without spaces.");
    }
}
