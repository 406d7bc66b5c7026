using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HyperToken.Overlay.Identity;

namespace HyperToken.Transport.Tls;

/// <summary>
/// A self-signed certificate for a peer's key. Only the key matters, because its hash is the peer's id. Names and dates are ignored.
/// </summary>
internal static class PeerCertificate
{
    /// <summary>RFC 5280, 4.1.2.5 names this date for certificates that do not expire.</summary>
    private static readonly DateTimeOffset Never = new(9999, 12, 31, 23, 59, 59, TimeSpan.Zero);

    public static SslStreamCertificateContext Create(KeyPair keys)
    {
        using var key = ECDsa.Create();
        var secret = keys.ExportPrivateKey();
        KeyImport.ImportPrivate(key, secret);
        CryptographicOperations.ZeroMemory(secret);
        var certificate = MakeUsableForTls(
            new CertificateRequest("CN=HyperToken peer", key, HashAlgorithmName.SHA256).CreateSelfSigned(DateTimeOffset.UnixEpoch, Never));

        // An explicit trust list keeps .NET from loading the system's certificates.
        return SslStreamCertificateContext.Create(
            certificate, additionalCertificates: null, offline: true, SslCertificateTrust.CreateForX509Collection([certificate]));
    }

    /// <summary>Returns the id of a certificate's key.</summary>
    public static PeerId IdOf(X509Certificate2 certificate) => PeerId.FromPublicKey(certificate.PublicKey.ExportSubjectPublicKeyInfo());

    /// <summary>
    /// Returns a certificate with which TLS can encrypt. Windows refuses keys that come neither from its own store nor from a PFX.
    /// </summary>
    /// <param name="certificate">A certificate with its private key, which this call may dispose.</param>
    public static X509Certificate2 MakeUsableForTls(X509Certificate2 certificate)
    {
        if (!OperatingSystem.IsWindows())
            return certificate;

        using (certificate)
        {
            var pfx = certificate.Export(X509ContentType.Pfx);
            try
            {
                return LoadIntoAnyKeyStore(store => X509CertificateLoader.LoadPkcs12(pfx, password: null, store));
            }
            finally
            {
                CryptographicOperations.ZeroMemory(pfx);
            }
        }
    }

    /// <summary>
    /// Loads a PFX into the user's key store, or else into the machine's: under IIS and Azure App Service a user may have no profile.
    /// Windows keeps the key there until the certificate is disposed. Other systems ignore the choice.
    /// </summary>
    public static T LoadIntoAnyKeyStore<T>(Func<X509KeyStorageFlags, T> load)
    {
        try
        {
            return load(X509KeyStorageFlags.DefaultKeySet);
        }
        catch (CryptographicException)
        {
            return load(X509KeyStorageFlags.MachineKeySet);
        }
    }
}
