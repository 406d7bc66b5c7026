using System.Globalization;
using System.Text.Json;
using HyperToken.Overlay.Identity;

namespace HyperToken.Node.Inspect;

/// <summary>The validated options of <c>hypertoken inspect</c>, and of the other verbs that call an admin endpoint.</summary>
internal sealed record AdminRequestSettings
{
    /// <summary>The admin endpoint to ask if the user names none.</summary>
    public const string DefaultUrl = "127.0.0.1:9100";

    private static readonly string[] Queries =
    [
        "peer", "table", "links", "roles", "stats", "log", "topics", "subscriptions", "bans", "claims", "network", "cluster", "relay",
        "channels", "trace", "lookup",
    ];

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
    public string? RemedyIfUnknown { get; init; }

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

    /// <summary>The query's URL. <see cref="Uri"/> may trim even an escaped space at its end, so a separator follows that.</summary>
    public Uri RequestUri => new(
        Endpoint,
        "admin" + (Query is null ? "" : $"/{Uri.EscapeDataString(Query)}") + (Argument is null ? "" : $"/{Uri.EscapeDataString(Argument)}")
        + string.Concat(Parameters.Select((each, index) => $"{(index == 0 ? '?' : '&')}{each.Name}={Uri.EscapeDataString(each.Value)}"))
        + (Parameters is [.., { Value: [.., ' '] }] ? "&" : ""));

    /// <summary>
    /// Reads the words of <c>inspect</c>. If they begin with a query, as in <c>inspect topics orders</c>, it goes to
    /// <see cref="DefaultUrl"/>, unless that word also resolves as a host name: then it is taken as the URL.
    /// </summary>
    public static async Task<(string Url, string? Query, string? Argument)> ResolveWordsAsync(
        string first, string? second, string? third, Func<string, Task<bool>> isHost)
    {
        // Only a topic can have the name of a query. Otherwise the first word was meant as a host, whose error is the helpful one.
        var mayBeQuery = third is null && Queries.Contains(first) && (first == "topics" || !Queries.Contains(second));
        return mayBeQuery && !await isHost(first) ? (DefaultUrl, first, second) : (first, second, third);
    }

    /// <summary>
    /// Whether a word names an endpoint where it could also be something else. Any other word could be a mistyped one, and the host of that
    /// name would receive the admin token.
    /// </summary>
    public static bool IsClearlyEndpoint(string word) => word.Contains(':', StringComparison.Ordinal) || IsPort(word);

    /// <summary>Reads the admin endpoint's URL. It may lack http://, and a port alone means this machine.</summary>
    /// <exception cref="UsageException">The text is not a URL.</exception>
    public static Uri ReadEndpoint(string text)
    {
        if (IsPort(text.TrimStart(':')))
            text = $"127.0.0.1:{text.TrimStart(':')}";

        var hasScheme = text.Contains("://", StringComparison.Ordinal);
        if (!Uri.TryCreate(hasScheme ? text : $"http://{text}", UriKind.Absolute, out var uri)
            || uri.Host is [] or ['-', ..]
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

    private static bool IsPort(string word) => ushort.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out _);
}
