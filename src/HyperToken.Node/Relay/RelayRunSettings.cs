using HyperToken.Node.Peer;
using HyperToken.Relay;
using HyperToken.Relay.Clients;

namespace HyperToken.Node.Relay;

/// <summary>The validated options of <c>hypertoken relay</c>.</summary>
/// <param name="Peer">The settings of its peer.</param>
/// <param name="Clients">The limits for clients.</param>
/// <param name="Certificate">The certificate for TLS; null for no encryption.</param>
internal sealed record RelayRunSettings(PeerSettings Peer, ClientSettings Clients, ServerCertificate? Certificate)
{
    /// <summary>Validates the JWTs of clients; null if the relay does not use JWTs.</summary>
    public JwtAccess? Jwt { get; init; }
}
