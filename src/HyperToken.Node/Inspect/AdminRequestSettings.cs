using System.Text.Json;
using HyperToken.Overlay.Identity;

namespace HyperToken.Node.Inspect;

/// <summary>The validated options of <c>hypertoken inspect</c>, and of the other verbs that call an admin endpoint.</summary>
internal sealed record AdminRequestSettings
{
    /// <summary>The admin endpoint to ask if the user names none.</summary>
    public const string DefaultUrl = "127.0.0.1:9100";

    private static readonly string[] QueriesWithoutArgument =
        ["peer", "table", "links", "roles", "stats", "log", "topics", "subscriptions", "bans", "network", "cluster", "relay", "trace"];

    /// <summary>The admin endpoint: the URL before <c>admin</c>, with a slash at the end.</summary>
    public required Uri Endpoint { get; init; }

    /// <summary>The query; null to list the queries.</summary>
    public string? Query { get; init; }

    /// <summary>The query's argument; null for none.</summary>
    public string? Argument { get; init; }

    /// <summary>Further arguments, which go into the URL's query string.</summary>
    public IReadOnlyList<(string Name, string Value)> Parameters { get; init; } = [];

    /// <summary>
    /// Describes the request for the error "ENDPOINT cannot …", which is shown if the process does not support the request. If null, the
    /// error names the command or quotes the process.
    /// </summary>
    public string? ActionDescription { get; init; }

    /// <summary>The advice to print if the process does not know the command; null for the usual advice.</summary>
    public string? RemedyForOlderVersion { get; init; }

    /// <summary>Whether the request changes the state of the process, and is therefore sent as a POST.</summary>
    public bool IsCommand { get; init; }

    /// <summary>The token to send; null for none.</summary>
    public string? Token { get; init; }

    /// <summary>Whether to write JSON to standard output.</summary>
    public bool Json { get; init; }

    /// <summary>The time between two queries; null to ask once.</summary>
    public TimeSpan? WatchInterval { get; init; }

    /// <summary>Turns the response into lines of text, unless <see cref="Json"/> is set.</summary>
    public Func<JsonElement, IEnumerable<string>> FormatResponse { get; init; } = AnswerView.Of;

    /// <summary>The query's URL.</summary>
    public Uri RequestUri => new(
        Endpoint,
        "admin" + (Query is null ? "" : $"/{Uri.EscapeDataString(Query)}") + (Argument is null ? "" : $"/{Uri.EscapeDataString(Argument)}")
        + string.Concat(Parameters.Select((each, index) => $"{(index == 0 ? '?' : '&')}{each.Name}={Uri.EscapeDataString(each.Value)}")));

    /// <summary>
    /// Reads the first two command-line arguments as URL and query. A query that stands alone, as in <c>inspect cluster</c>, goes to
    /// <see cref="DefaultUrl"/>, unless it also resolves as a host name: then it is taken as the URL.
    /// </summary>
    public static async Task<(string Url, string? Query)> ResolveUrlAndQueryAsync(
        string first, string? second, Func<string, Task<bool>> isHost) =>
        second is null && QueriesWithoutArgument.Contains(first) && !await isHost(first) ? (DefaultUrl, first) : (first, second);

    /// <summary>Reads the admin endpoint's URL. It may lack http://.</summary>
    /// <exception cref="UsageException">The text is not a URL.</exception>
    public static Uri ReadEndpoint(string text)
    {
        var hasScheme = text.Contains("://", StringComparison.Ordinal);
        if (!Uri.TryCreate(hasScheme ? text : $"http://{text}", UriKind.Absolute, out var uri)
            || uri.Host.Length == 0
            || (uri.Scheme != "http" && uri.Scheme != "https"))
            throw new UsageException($"URL is '{text}'; name the address that the process was given with --admin, as in 127.0.0.1:9100.");

        var path = uri.AbsolutePath.TrimEnd('/');
        if (path.EndsWith("/admin", StringComparison.Ordinal))
            path = path[..^"/admin".Length];

        return new UriBuilder(uri.Scheme, uri.Host, uri.Port, $"{path}/").Uri;
    }

    /// <summary>Checks whether the query and its argument go together, for the queries that are known here.</summary>
    /// <exception cref="UsageException">They do not go together.</exception>
    public static void CheckQuery(string? query, string? argument)
    {
        if (query == "lookup" && argument is null)
            throw new UsageException("lookup needs the ID of a peer, 64 hexadecimal digits.");
        if (query == "lookup" && !PeerId.TryParse(argument, out _))
            throw new UsageException($"ID is '{argument}'; an id has {2 * PeerId.Size} hexadecimal digits.");
    }
}
