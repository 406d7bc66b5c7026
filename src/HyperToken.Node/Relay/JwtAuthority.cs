using System.Net;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;

namespace HyperToken.Node.Relay;

/// <summary>An OpenID Connect authority, which publishes the name of its issuer and its signing keys.</summary>
internal sealed class JwtAuthority(Uri address)
{
    private const string DiscoveryPath = "/.well-known/openid-configuration";

    /// <summary>Entra ID's authorities for many tenants have this in place of a tenant's id.</summary>
    private const string TenantPlaceholder = "{tenantid}";

    /// <summary>Clients that wait for the keys try to fetch them in turn, so their time-outs would add up.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    public ConfigurationManager<OpenIdConnectConfiguration> Cache { get; } = CreateCache(address);

    public static bool HasTenants(BaseConfiguration metadata) =>
        metadata.Issuer?.Contains(TenantPlaceholder, StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>Whether an issuer is that of a tenant. Entra ID also restricts some of its keys to one issuer.</summary>
    public static bool IsIssuerOf(string tenant, SecurityToken token, OpenIdConnectConfiguration metadata)
    {
        var key = metadata.JsonWebKeySet?.Keys.FirstOrDefault(key => key.Kid == token.SigningKey?.KeyId);
        return Fits(metadata.Issuer) && (key is null || !key.AdditionalData.TryGetValue("issuer", out var only) || Fits($"{only}"));

        bool Fits(string? template) => template?.Replace(TenantPlaceholder, tenant, StringComparison.OrdinalIgnoreCase) == token.Issuer;
    }

    /// <summary>Returns the cached or newly fetched metadata, or else the cause of the failure.</summary>
    public async Task<(OpenIdConnectConfiguration? Metadata, string? Failure)> FetchAsync()
    {
        try
        {
            using var timeout = new CancellationTokenSource(MaxWait);
            return (await Cache.GetConfigurationAsync(timeout.Token), null);
        }
        catch (Exception failure) when (failure is InvalidOperationException or OperationCanceledException)
        {
            return (null, Describe(failure.GetBaseException()));
        }
    }

    /// <summary>The library hides the response in its message, because it might contain personal data.</summary>
    private static string Describe(Exception cause) => cause.Data[HttpDocumentRetriever.StatusCode] is HttpStatusCode status
        ? $"it responds with the HTTP status {(int)status} ({status})."
        : cause.Message;

    private static ConfigurationManager<OpenIdConnectConfiguration> CreateCache(Uri authority)
    {
        var address = authority.AbsolutePath.EndsWith(DiscoveryPath, StringComparison.Ordinal)
            ? authority.AbsoluteUri
            : authority.AbsoluteUri.TrimEnd('/') + DiscoveryPath;
        var http = new HttpClient(new SocketsHttpHandler { UseProxy = !authority.IsLoopback })
        {
            Timeout = TimeSpan.FromSeconds(30),
            MaxResponseContentBufferSize = 1 << 20,

            // The default rules of web application firewalls refuse a request without it.
            DefaultRequestHeaders = { UserAgent = { new("HyperToken", productVersion: null) } },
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
