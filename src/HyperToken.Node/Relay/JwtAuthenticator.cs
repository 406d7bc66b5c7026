using HyperToken.Relay.Access;
using Microsoft.AspNetCore.Authentication;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace HyperToken.Node.Relay;

/// <summary>Validates the JWTs of clients, and tells a refused client why. A cause never quotes the token, because it is logged.</summary>
internal sealed class JwtAuthenticator(IReadOnlyList<SecurityKey> keys, JwtAuthority? authority, JwtRequirements required, JwtClaims claims)
    : ITokenAuthenticator
{
    private const string Expired = "The token has expired.";
    private const string OtherAudience = "The token's audience ('aud') is not the relay's --jwt-audience.";

    private static readonly JsonWebTokenHandler Handler = new();

    private readonly TokenValidationParameters _rules = new()
    {
        IssuerSigningKeys = keys,
        ConfigurationManager = authority?.Cache,
        ValidAudience = required.Audience,
        ValidateAudience = required.Audience is not null,
        ClockSkew = TimeSpan.FromMinutes(1),

        // The right issuer depends on the tenant, so JwtRequirements checks it.
        ValidateIssuer = false,
    };

    public async Task<AuthenticateResult> AuthenticateAsync(string text)
    {
        var metadata = authority is null ? null : (await authority.FetchAsync()).Metadata;
        if (authority is not null && metadata is null)
            return AuthenticateResult.Fail("The relay cannot fetch the keys of its --jwt-authority.");

        var result = await Handler.ValidateTokenAsync(text, _rules);
        if (result is not { IsValid: true, SecurityToken: JsonWebToken token })
            return AuthenticateResult.Fail(CauseOf(result.Exception));
        if (required.RefusalOf(token, metadata) is { } refusal)
            return AuthenticateResult.Fail(refusal);

        // The allowance for clock skew would let a client return right after its connection has expired.
        if (token.ValidTo <= DateTime.UtcNow)
            return AuthenticateResult.Fail(Expired);
        if (required.Audience is null && token.Audiences.Any())
            return AuthenticateResult.Fail(OtherAudience);

        var properties = new AuthenticationProperties { ExpiresUtc = DateTime.SpecifyKind(token.ValidTo, DateTimeKind.Utc) };
        try
        {
            return AuthenticateResult.Success(new AuthenticationTicket(claims.UserOf(token), properties, "JWT"));
        }
        catch (InvalidOperationException failure)
        {
            // JSON can hold half a surrogate pair, which System.Text.Json refuses to read.
            return AuthenticateResult.Fail(CauseOf(failure));
        }
    }

    private static string CauseOf(Exception? failure) => failure switch
    {
        SecurityTokenExpiredException => Expired,
        SecurityTokenNoExpirationException => "The token has no expiry ('exp').",
        SecurityTokenNotYetValidException => "The token is not valid yet ('nbf').",
        SecurityTokenInvalidLifetimeException => "The token expires ('exp') before it is valid ('nbf').",
        SecurityTokenInvalidAudienceException => $"{OtherAudience} For tokens without one, --jwt-client replaces --jwt-audience.",
        SecurityTokenInvalidSignatureException => "The token's signature fits none of the relay's keys.",
        _ => "The token is not a signed JWT, or one of its claims is malformed.",
    };
}
