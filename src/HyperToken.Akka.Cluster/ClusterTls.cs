using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport.DotNetty;
using HyperToken.Common.UserInput;

namespace HyperToken.Clustering;

/// <summary>Restricts Akka.Remote's mutual TLS to your own certificate authority.</summary>
public static class ClusterTls
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1", ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    /// <summary>
    /// Returns a validator for <see cref="DotNettySslSetup"/> that trusts the authorities in a file instead of the machine's. A certificate
    /// must be in date, and allow both client and server authentication. Host names and revocation are not checked.
    /// </summary>
    /// <param name="authorityFile">A PEM file with the root certificates, and any intermediate ones. It is read once.</param>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="CryptographicException">The file contains no certificate, or a damaged one.</exception>
    public static CertificateValidationCallback TrustOnly(string authorityFile)
    {
        var authorities = new X509Certificate2Collection();
        try
        {
            authorities.ImportFromPem(InputFile.ReadText(authorityFile));
        }
        catch (InputFileException wrong)
        {
            throw new CryptographicException($"{authorityFile} is not in PEM format: {wrong.Message}", wrong);
        }

        if (authorities.Count == 0)
            throw new CryptographicException($"{authorityFile} contains no certificate in PEM format.");

        return (certificate, _, node, _, log) =>
        {
            using var chain = new X509Chain { ChainPolicy = PolicyFor(authorities) };
            if (certificate is not null && chain.Build(certificate))
                return true;

            var cause = certificate is null ? "it is missing" : string.Join(", ", chain.ChainStatus.Select(each => each.Status));
            log.Warning("The certificate of {Node} is not valid under the authority in {File}: {Cause}", node, authorityFile, cause);
            return false;
        };
    }

    internal static void WarnIfUnrestricted(ActorSystem system)
    {
        var hasValidator = system.Settings.Setup.Get<DotNettySslSetup>() is { HasValue: true, Value.CustomValidator: not null };
        if (system.Settings.Config.GetBoolean("akka.remote.dot-netty.tcp.enable-ssl") && !hasValidator)
            Logging.GetLogger(system, typeof(ClusterTls)).Warning(
                "Akka.Remote's TLS admits nodes from every authority that this machine trusts, or all nodes with suppress-validation. "
                + "Admit only your own with ClusterTls.TrustOnly");
    }

    private static X509ChainPolicy PolicyFor(X509Certificate2Collection authorities)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            ApplicationPolicy = { new Oid(ServerAuthentication), new Oid(ClientAuthentication) },

            // Downloads would block a thread of the transport, and few private authorities publish revocation lists.
            DisableCertificateDownloads = true,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.AddRange(authorities);
        return policy;
    }
}
