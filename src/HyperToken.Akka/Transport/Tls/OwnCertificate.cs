using System.ComponentModel;
using System.Net.Security;
using System.Security.Authentication;
using HyperToken.Overlay.Identity;

namespace HyperToken.Transport.Tls;

/// <summary>
/// Holds a peer's certificate from its first use until the peer stops. Windows and macOS keep its key on disk for that long. Thread-safe.
/// </summary>
internal sealed class OwnCertificate(Func<SslStreamCertificateContext> create) : IDisposable
{
    private readonly Lock _lock = new();
    private SslStreamCertificateContext? _context;
    private bool _isDisposed;

    /// <summary>
    /// Called when the certificate cannot be created. Without a warning, each connecting peer would appear to be at fault.
    /// </summary>
    public Action<string>? Warn { get; set; }

    /// <exception cref="AuthenticationException">
    /// The peer has stopped, or the system refuses the key. The next call tries again.
    /// </exception>
    public SslStreamCertificateContext Get()
    {
        lock (_lock)
        {
            try
            {
                return _isDisposed ? throw new AuthenticationException("This peer has stopped.") : _context ??= create();
            }
            catch (Exception refused) when (refused is Win32Exception || KeyImport.IsInvalidKey(refused))
            {
                var problem = $"This system refuses the peer's key for TLS: {refused.Message} On Windows, load the user's profile. "
                    + "With hypertoken.link.encryption = off on all peers, links need no certificate.";
                Warn?.Invoke(problem);
                throw new AuthenticationException(problem);
            }
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _context?.TargetCertificate.Dispose();
        }
    }
}
