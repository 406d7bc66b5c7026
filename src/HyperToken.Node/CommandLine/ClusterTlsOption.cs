using System.CommandLine;
using System.Security.Cryptography;
using Akka.Configuration;
using Akka.IO;
using Akka.Remote.Transport.DotNetty;
using HyperToken.Clustering;

namespace HyperToken.Node.CommandLine;

/// <summary>The option <c>--cluster-tls</c>. Akka.Remote has no setting for a private authority, so a HOCON file cannot do this.</summary>
internal sealed class ClusterTlsOption : Option<string?>
{
    private const string AuthorityFile = "ca.crt";
    private const string Setting = "akka.remote.dot-netty.tcp.enable-ssl";

    public ClusterTlsOption()
        : base("--cluster-tls")
    {
        Description = $"Use mutual TLS in the Akka cluster, and admit only nodes with a certificate from the authority in {AuthorityFile}. "
            + "The folder holds that file, and this node's certificate and key (PEM or PKCS#12)";
        HelpName = "FOLDER";
    }

    /// <summary>Returns null if the option is absent.</summary>
    /// <exception cref="UsageException">The authority's file cannot be used, or the settings turn on TLS without it.</exception>
    public DotNettySslSetup? Read(ParseResult parsed, Config config)
    {
        if (parsed.GetValue(this) is not { } folder)
        {
            return config.GetString(Setting) is "on" or "true" or "yes"
                ? throw new UsageException(
                    $"{Setting} alone admits nodes from every authority that this machine trusts. "
                    + $"Replace it with {Name} FOLDER, which holds your own {AuthorityFile} and this node's certificate.")
                : null;
        }

        try
        {
            return DotNettySslSetup.FromSource(
                TlsCertificateSource.FromFolder(folder, config.GetString("akka.remote.dot-netty.tcp.ssl.certificate.password")),
                suppressValidation: false,
                requireMutualAuthentication: true,
                validateCertificateHostname: false,
                ClusterTls.TrustOnly(Path.Combine(folder, AuthorityFile)));
        }
        catch (Exception wrong) when (wrong is IOException or UnauthorizedAccessException or ArgumentException or CryptographicException)
        {
            throw new UsageException($"{Name}: {wrong.Message}");
        }
    }
}
