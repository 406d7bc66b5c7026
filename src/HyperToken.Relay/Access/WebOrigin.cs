using System.Globalization;

namespace HyperToken.Relay.Access;

/// <summary>Normalises web origins, which people often copy from the address bar.</summary>
internal static class WebOrigin
{
    /// <summary>The wildcard that allows every origin.</summary>
    public const string Any = "*";

    /// <summary>The origin of pages that have no site, such as local files.</summary>
    private const string Opaque = "null";

    /// <summary>The origin that some embedded browsers send for an app's own pages.</summary>
    private const string Files = "file://";

    /// <summary>
    /// Returns an origin as browsers send it: in lower case, without path and default port. Null if the text is not an origin.
    /// </summary>
    public static string? Parse(string text)
    {
        if (text is Any or Opaque or Files)
            return text;
        if (!Uri.TryCreate(text, UriKind.Absolute, out var page) || page.Host.Length == 0 || page.PathAndQuery is not ("" or "/")
            || page.Fragment.Length > 0 || page.UserInfo.Length > 0)
            return null;

        var host = page.HostNameType == UriHostNameType.IPv6 ? page.Host : page.IdnHost;
        return page.IsDefaultPort || page.Port < 0
            ? $"{page.Scheme}://{host}"
            : string.Create(CultureInfo.InvariantCulture, $"{page.Scheme}://{host}:{page.Port}");
    }
}
