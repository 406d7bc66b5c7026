using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HyperToken.Common.UserInput;
using HyperToken.Operations;
using HyperToken.Overlay.Identity;
using HyperToken.Relay;
using HyperToken.Transport.Tls;

namespace HyperToken.Listeners.Tls;

/// <summary>
/// Loads a server's certificate, and reloads it when the files change. Certificates are renewed every few weeks, and a restart would
/// disconnect every client. New connections trigger the check, at most once a second. While the files do not match each other, the last
/// good certificate is served.
/// </summary>
internal sealed class CertificateFiles : IDisposable
{
    private const long CheckIntervalMs = 1000;
    private static readonly TimeSpan WarningInterval = TimeSpan.FromHours(1);
    private readonly ServerCertificate _files;
    private readonly Lock _lock = new();
    private byte[] _fileContent;
    private string? _lastWarning;
    private Action<string>? _warn;
    private DateTimeOffset _remindAt;
    private long _checkAt;
    private X509Certificate2? _replaced;
    private CertificateDates? _datesAtDisposal;
    private volatile SslServerAuthenticationOptions _options;

    /// <exception cref="IOException">A file cannot be read.</exception>
    /// <exception cref="CryptographicException">The files hold no certificate with its private key.</exception>
    public CertificateFiles(ServerCertificate files)
    {
        _files = files;
        _fileContent = ReadAll();
        _options = Load();
        _checkAt = Environment.TickCount64 + CheckIntervalMs;
    }

    /// <summary>The certificate that is served.</summary>
    public X509Certificate2 Certificate => _options.ServerCertificateContext!.TargetCertificate;

    /// <summary>The TLS options for the next connection. Reading them reloads changed files, at most once a second.</summary>
    public SslServerAuthenticationOptions TlsOptions
    {
        get
        {
            if (Environment.TickCount64 >= Volatile.Read(ref _checkAt) && _lock.TryEnter())
            {
                try
                {
                    ReloadIfChanged();
                    WarnOfDates();
                }
                finally
                {
                    _lock.Exit();
                }
            }

            return _options;
        }
    }

    /// <summary>Describes the certificate that the next connection gets.</summary>
    /// <remarks>The peer may outlive its server, so after disposal this describes the last certificate that was served.</remarks>
    public CertificateDates Dates()
    {
        lock (_lock)
            return _datesAtDisposal ?? DatesOf(TlsOptions.ServerCertificateContext!.TargetCertificate);
    }

    /// <summary>Warns, now and later, if clients would reject the certificate or if renewed files cannot be used.</summary>
    /// <param name="address">The server's advertised address.</param>
    /// <param name="warn">Gets the warnings.</param>
    public void Watch(string address, Action<string> warn)
    {
        if (Uri.TryCreate(address, UriKind.Absolute, out var advertised)
            && advertised.Scheme == Uri.UriSchemeWss
            && !CertificateCheck.CoversHost(Certificate, advertised))
        {
            warn(
                $"The certificate {_files.Path} is for {string.Join(", ", CertificateCheck.Hosts(Certificate))}, but others are told "
                + $"{address}. "
                    + "They will refuse it, unless a proxy with its own certificate answers there. "
                    + "Tell them a name of the certificate (--advertise, PeerOptions.Address).");
        }

        lock (_lock)
        {
            _warn = warn;
            WarnOfDates();
        }
    }

    /// <summary>Releases the certificates. Windows and macOS keep a certificate's key on disk until it is disposed.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _checkAt = long.MaxValue;
            _datesAtDisposal = _datesAtDisposal ?? DatesOf(Certificate);
            _replaced?.Dispose();
            Certificate.Dispose();
        }
    }

    private CertificateDates DatesOf(X509Certificate2 certificate) =>
        new(_files.Path, certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());

    private void WarnOfDates()
    {
        var now = DateTimeOffset.UtcNow;
        if (_warn is null || now < _remindAt || CertificateCheck.DescribeInvalidDates(Certificate, now) is not { } problem)
            return;

        _remindAt = now + WarningInterval;
        _warn($"The certificate {_files.Path} {problem}, so clients and peers refuse it. Replace the file; no restart is needed.");
    }

    private void ReloadIfChanged()
    {
        Volatile.Write(ref _checkAt, Environment.TickCount64 + CheckIntervalMs);
        try
        {
            var content = ReadAll();
            if (content.AsSpan().SequenceEqual(_fileContent))
                return;

            _fileContent = content;
            var renewed = Load();

            // Running handshakes may still use the current certificate, so dispose only its predecessor.
            _replaced?.Dispose();
            _replaced = Certificate;
            _options = renewed;
            _remindAt = default;
        }
        catch (Exception unusable)
            when (unusable is IOException or UnauthorizedAccessException or ArgumentException || KeyImport.IsInvalidKey(unusable))
        {
            if (_lastWarning != unusable.Message)
                _warn?.Invoke($"The renewed certificate {_files.Path} cannot be used, so the last one is still served: {unusable.Message}");

            _lastWarning = unusable.Message;
        }
    }

    private byte[] ReadAll() => [.. InputFile.ReadBytes(_files.Path), .. _files.KeyPath is { } key ? ReadKey(key) : []];

    private static byte[] ReadKey(string path)
    {
        try
        {
            return InputFile.ReadBytes(path);
        }
        catch (InputFileException wrong)
        {
            // Callers name only the certificate's file.
            throw new InputFileException($"its key {path} cannot be read: {wrong.Message}");
        }
    }

    private SslServerAuthenticationOptions Load()
    {
        var (certificate, others) = IsPem(InputFile.ReadBytes(_files.Path)) ? LoadPem() : LoadPfx();
        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = SslStreamCertificateContext.Create(certificate, others),
            ApplicationProtocols = [SslApplicationProtocol.Http11],
            EnabledSslProtocols = SslProtocols.None,
        };
    }

    private (X509Certificate2 Certificate, X509Certificate2Collection Others) LoadPem()
    {
        var others = new X509Certificate2Collection();
        others.ImportFromPemFile(_files.Path);
        return (PeerCertificate.MakeUsableForTls(X509Certificate2.CreateFromPemFile(_files.Path, _files.KeyPath)), others);
    }

    private (X509Certificate2 Certificate, X509Certificate2Collection Others) LoadPfx()
    {
        var all = PeerCertificate.LoadIntoAnyKeyStore(store =>
            X509CertificateLoader.LoadPkcs12CollectionFromFile(_files.Path, password: null, store));
        return (
            all.FirstOrDefault(certificate => certificate.HasPrivateKey)
            ?? throw new CryptographicException("The file holds no private key."),
            all);
    }

    private static bool IsPem(ReadOnlySpan<byte> content) => content.IndexOf("-----BEGIN "u8) >= 0;
}
