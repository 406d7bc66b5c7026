using HyperToken.Relay.Clients;

namespace HyperToken.Node.Relay;

/// <summary>Sets a relay up to check its clients' JWTs, with the keys of a file or of an OpenID Connect authority.</summary>
internal sealed class JwtAccess(string? keyFile, JwtAuthority? authority, JwtRequirements required, JwtClaims claims)
{
    /// <summary>The thumbprints of the signing keys that were read last. A reload compares them to detect a change.</summary>
    public string Thumbprints { get; private set; } = "";

    /// <summary>Reads the keys, updates <see cref="Thumbprints"/>, and returns settings that authenticate clients with the keys.</summary>
    /// <param name="settings">The relay's other settings.</param>
    /// <exception cref="UsageException">The file cannot be used, or the settings have a token already.</exception>
    public ClientSettings ApplyTo(ClientSettings settings)
    {
        if (settings.ClientToken is not null)
        {
            throw new UsageException($"{(keyFile is null ? JwtOptions.AuthorityOption : JwtKeyFile.Option)} and a client token "
                + "exclude each other, because a client presents only one token.");
        }

        var keys = keyFile is null ? [] : JwtKeyFile.Read(keyFile);
        Thumbprints = string.Join(' ', keys.Select(key => Convert.ToHexString(key.ComputeJwkThumbprint())));
        var authenticator = new JwtAuthenticator(keys, authority, required, claims);
        return settings with { Authenticator = authenticator, Authorize = JwtClaims.Authorize, AuthorizeChannel = JwtClaims.Authorize };
    }

    /// <summary>Finds out whether the authority will admit nobody, or more than the operator expects.</summary>
    public async IAsyncEnumerable<string> FindWarningsAsync()
    {
        if (authority is null)
            yield break;

        var (metadata, failure) = await authority.FetchAsync();
        if (metadata is null)
        {
            yield return $"clients are refused until {JwtOptions.AuthorityOption} delivers its keys: {failure}";
            yield break;
        }

        if (metadata.SigningKeys.Count == 0)
        {
            yield return $"clients are refused, because {JwtOptions.AuthorityOption} publishes no RSA or ECDSA key. "
                + $"If it signs with a secret (HS256), pass that with {JwtKeyFile.Option} instead.";
        }

        var hasTenants = JwtAuthority.HasTenants(metadata);
        if (hasTenants && required is { Tenants: [], Issuer: null })
            yield return $"clients are refused, because {JwtOptions.AuthorityOption} serves many tenants. Name yours with --jwt-tenant.";
        if (!hasTenants && required.Issuer is { } issuer && issuer != metadata.Issuer)
            yield return $"beside --jwt-issuer {issuer}, the authority's own issuer is accepted too: {metadata.Issuer}";
    }
}
