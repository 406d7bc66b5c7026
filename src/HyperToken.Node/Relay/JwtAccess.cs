using HyperToken.Relay.Clients;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;

namespace HyperToken.Node.Relay;

/// <summary>Sets a relay up to check its clients' JWTs, with the keys of a file or of an OpenID Connect authority.</summary>
internal sealed class JwtAccess(string? keyFile, Uri? authority, string? issuer, string? audience, JwtClaims claims)
{
    private const string DiscoveryPath = "/.well-known/openid-configuration";

    /// <summary>Fetches and caches the authority's keys; null without an authority.</summary>
    public BaseConfigurationManager? Authority { get; } = authority is null ? null : Discover(authority);

    /// <summary>The thumbprints of the signing keys that were read last. A reload compares them to detect a change.</summary>
    public string Thumbprints { get; private set; } = "";

    /// <summary>Reads the keys, updates <see cref="Thumbprints"/>, and returns settings that authenticate clients with the keys.</summary>
    /// <param name="settings">The relay's other settings.</param>
    /// <param name="isStrict">Whether the relay was started as a strict one. A reload does not change that.</param>
    /// <exception cref="UsageException">The file cannot be used, or the settings have a token already.</exception>
    public ClientSettings ApplyTo(ClientSettings settings, bool isStrict)
    {
        if (settings.ClientToken is not null)
        {
            throw new UsageException($"{(keyFile is null ? JwtOptions.AuthorityOption : JwtKeyFile.Option)} and a client token "
                + "exclude each other, because a client presents only one token.");
        }

        var keys = keyFile is null ? [] : JwtKeyFile.Read(keyFile);
        Thumbprints = string.Join(' ', keys.Select(key => Convert.ToHexString(key.ComputeJwkThumbprint())));
        var rules = new TokenValidationParameters
        {
            IssuerSigningKeys = keys,
            ConfigurationManager = Authority,
            ValidIssuer = issuer,
            ValidateIssuer = issuer is not null || Authority is not null,
            ValidAudience = audience,
            ValidateAudience = audience is not null,
            ClockSkew = TimeSpan.FromMinutes(1),
        };
        return settings with { Authenticator = new JwtAuthenticator(rules, claims, isStrict), Authorize = JwtClaims.Authorize };
    }

    private static ConfigurationManager<OpenIdConnectConfiguration> Discover(Uri authority)
    {
        var address = authority.AbsolutePath.EndsWith(DiscoveryPath, StringComparison.Ordinal)
            ? authority.AbsoluteUri
            : authority.AbsoluteUri.TrimEnd('/') + DiscoveryPath;
        var http = new HttpClient(new SocketsHttpHandler { UseProxy = !authority.IsLoopback })
        {
            Timeout = TimeSpan.FromSeconds(30),
            MaxResponseContentBufferSize = 1 << 20,
        };
        var documents = new HttpDocumentRetriever(http) { RequireHttps = !authority.IsLoopback };
        return new(address, new OpenIdConnectConfigurationRetriever(), documents)
        {
            // The defaults would refuse a new key for five minutes, and accept a withdrawn one for over twelve hours.
            RefreshInterval = TimeSpan.FromSeconds(10),
            AutomaticRefreshInterval = TimeSpan.FromMinutes(10),
            UseLastKnownGoodConfiguration = false,
        };
    }
}
