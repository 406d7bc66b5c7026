using HyperToken.Node.Peer;
using HyperToken.Relay;
using HyperToken.Relay.Clients;

namespace HyperToken.Node.Relay;

/// <summary>The checked options of <c>hypertoken relay</c>.</summary>
/// <param name="Peer">The settings of its peer.</param>
/// <param name="Clients">The limits for clients.</param>
/// <param name="Certificate">The certificate for TLS; null for no encryption.</param>
internal sealed record RelayRunSettings(PeerSettings Peer, ClientSettings Clients, ServerCertificate? Certificate)
{
    /// <summary>How the tokens of clients are checked; null if they are no JWTs.</summary>
    public JwtAccess? Jwt { get; init; }
}
