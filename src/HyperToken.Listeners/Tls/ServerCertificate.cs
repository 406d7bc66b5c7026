namespace HyperToken.Relay;

/// <summary>Names the files of a server's TLS certificate. A renewed certificate takes effect without a restart.</summary>
/// <param name="Path">
/// A PEM file with the certificate and its intermediate certificates, or a PFX file that also holds the private key.
/// </param>
/// <param name="KeyPath">A PEM file with the private key; null if the key is in the certificate's file.</param>
public sealed record ServerCertificate(string Path, string? KeyPath = null);
