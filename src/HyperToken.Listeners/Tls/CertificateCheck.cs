using System.Security.Cryptography.X509Certificates;

namespace HyperToken.Listeners.Tls;

/// <summary>Validates the dates and names of a server's own certificate, as its clients will.</summary>
internal static class CertificateCheck
{
    /// <summary>Says what is wrong with the dates; null if the certificate is valid now.</summary>
    public static string? DescribeInvalidDates(X509Certificate2 certificate, DateTimeOffset now) =>
        now > certificate.NotAfter ? $"has expired at {certificate.NotAfter.ToUniversalTime():u}"
        : now < certificate.NotBefore ? $"is not valid before {certificate.NotBefore.ToUniversalTime():u}"
        : null;

    /// <summary>Whether the certificate is for the host of an address.</summary>
    public static bool CoversHost(X509Certificate2 certificate, Uri address) =>
        Uri.CheckHostName(address.IdnHost) != UriHostNameType.Unknown && certificate.MatchesHostname(address.IdnHost);

    /// <summary>The names and IP addresses that the certificate is for.</summary>
    public static IReadOnlyList<string> Hosts(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault() is { } hosts
            ? [.. hosts.EnumerateDnsNames(), .. hosts.EnumerateIPAddresses().Select(address => address.ToString())]
            : [certificate.GetNameInfo(X509NameType.DnsName, forIssuer: false)];

    /// <summary>
    /// The certificate's only host, or the one that begins with the machine's name. Null otherwise: several servers may share the
    /// certificate.
    /// </summary>
    public static string? OwnHost(X509Certificate2 certificate, string machine)
    {
        var hosts = Hosts(certificate);
        var own = hosts is [var only]
            ? only
            : hosts.FirstOrDefault(host => host.StartsWith($"{machine}.", StringComparison.OrdinalIgnoreCase));
        return Uri.CheckHostName(own) == UriHostNameType.Unknown ? null : own;
    }
}
