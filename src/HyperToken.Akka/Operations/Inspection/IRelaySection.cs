using HyperToken.Peers;

namespace HyperToken.Operations;

/// <summary>The section of a <see cref="PeerReport"/> for a relay. It is read outside the peer's actor, so it may look at files.</summary>
internal interface IRelaySection
{
    int Clients { get; }

    /// <summary>The HTTPS certificate of the relay's own server, or null.</summary>
    CertificateDates? Certificate => null;
}
