using System.Reflection;

namespace HyperToken.Listeners.Admin;

/// <summary>The embedded files of the web page that shows the network.</summary>
internal static class AdminPage
{
    public const string Document = "network.html";

    private const string ResourcePrefix = "HyperToken.Listeners.Page.";

    private static readonly Assembly Resources = typeof(AdminPage).Assembly;

    /// <summary>The page may load nothing from other hosts.</summary>
    private static readonly Dictionary<string, string> Headers = new()
    {
        ["Content-Security-Policy"] = "default-src 'none'; style-src 'self' 'unsafe-inline'; script-src 'self' 'unsafe-inline'; "
            + "img-src 'self'; connect-src 'self'; frame-ancestors 'none'",
    };

    /// <summary>The scripts and style sheets that the document loads.</summary>
    public static IEnumerable<string> Files => Resources.GetManifestResourceNames()
        .Where(name => name.StartsWith(ResourcePrefix, StringComparison.Ordinal))
        .Select(name => name[ResourcePrefix.Length..])
        .Where(file => file != Document);

    public static AdminResponse Read(string file)
    {
        using var resource = Resources.GetManifestResourceStream(ResourcePrefix + file)!;
        var content = new byte[resource.Length];
        resource.ReadExactly(content);
        var type = Path.GetExtension(file) switch { ".js" => "javascript", ".css" => "css", _ => "html" };
        return AdminResponse.Of($"text/{type}; charset=utf-8", content) with { Headers = Headers };
    }
}
