using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace HyperToken.Node.Relay;

/// <summary>Says from whom and for whom a JWT must be. A null or an empty list requires nothing.</summary>
internal sealed record JwtRequirements(string? Issuer, string? Audience, string[] Clients, string[] Tenants)
{
    /// <summary>The claims that name the application: in RFC 9068 and Cognito; OpenID Connect and Clerk; Entra ID 1.0; Okta.</summary>
    private static readonly string[] ClientClaims = ["client_id", "azp", "appid", "cid"];

    public bool NamesApplication => Audience is not null || Clients is not [];

    /// <summary>Returns why a token's tenant, issuer or application is refused, or null.</summary>
    /// <param name="token">A token with a valid signature.</param>
    /// <param name="authority">The metadata of the authority, if the relay has one.</param>
    public string? RefusalOf(JsonWebToken token, OpenIdConnectConfiguration? authority)
    {
        if (Tenants is not [] && AllowedTenantOf(token) is null)
            return "The token's tenant ('tid') is not among the relay's --jwt-tenant.";
        if (!AcceptsIssuer(token, authority))
            return "The token is from another issuer ('iss').";

        var client = ClientClaims.Select(claim => TextOf(token, claim)).FirstOrDefault(text => text is not null);
        return Clients is [] || Clients.Contains(client)
            ? null
            : "The token's application ('client_id' or 'azp') is not among the relay's --jwt-client.";
    }

    private static string? TextOf(JsonWebToken token, string claim) =>
        token.TryGetPayloadValue<object>(claim, out var value) ? value as string : null;

    private string? AllowedTenantOf(JsonWebToken token) =>
        TextOf(token, "tid") is { } tenant && Tenants.Contains(tenant, StringComparer.OrdinalIgnoreCase) ? tenant : null;

    private bool AcceptsIssuer(JsonWebToken token, OpenIdConnectConfiguration? authority)
    {
        if (Issuer is null && authority is null)
            return true;
        if (string.IsNullOrWhiteSpace(token.Issuer))
            return false;

        return token.Issuer == Issuer || token.Issuer == authority?.Issuer
            || (authority is not null && AllowedTenantOf(token) is { } tenant && JwtAuthority.IsIssuerOf(tenant, token, authority));
    }
}
