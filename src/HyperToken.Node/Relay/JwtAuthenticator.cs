using HyperToken.Relay.Access;
using Microsoft.AspNetCore.Authentication;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace HyperToken.Node.Relay;

/// <summary>Validates the JWTs of clients, and tells a refused client why. A cause never quotes the token, because it is logged.</summary>
internal sealed class JwtAuthenticator(TokenValidationParameters rules, JwtClaims claims, bool isStrict) : ITokenAuthenticator
{
    private const string Expired = "The token has expired.";
    private const string OtherAudience = "The token's audience ('aud') is not the relay's --jwt-audience.";

    private static readonly JsonWebTokenHandler Handler = new();

    /// <summary>Clients that wait for the authority's keys try to fetch them in turn, so their time-outs would add up.</summary>
    private static readonly TimeSpan AuthorityTimeout = TimeSpan.FromSeconds(10);

    public IEnumerable<string> Openings
    {
        get
        {
            yield return "a JWT without a list for publishing or writing may do both";
            if (!rules.ValidateAudience)
                yield return "a JWT for any audience is accepted";
        }
    }

    /// <summary>Fetches the authority's keys, unless they are cached or come from a file.</summary>
    /// <returns>Why that has failed, or null.</returns>
    public static async Task<string?> TryFetchKeysAsync(BaseConfigurationManager? authority)
    {
        if (authority is null)
            return null;

        try
        {
            using var timeout = new CancellationTokenSource(AuthorityTimeout);
            await authority.GetBaseConfigurationAsync(timeout.Token);
            return null;
        }
        catch (Exception failure) when (failure is InvalidOperationException or OperationCanceledException)
        {
            return failure.GetBaseException().Message;
        }
    }

    public async Task<AuthenticateResult> AuthenticateAsync(string text)
    {
        if (await TryFetchKeysAsync(rules.ConfigurationManager) is not null)
            return AuthenticateResult.Fail("The relay cannot fetch the keys of its --jwt-authority.");

        var result = await Handler.ValidateTokenAsync(text, rules);
        if (result is not { IsValid: true, SecurityToken: JsonWebToken token })
            return AuthenticateResult.Fail(CauseOf(result.Exception));

        // The allowance for clock skew would let a client return right after its connection has expired.
        if (isStrict && token.ValidTo <= DateTime.UtcNow)
            return AuthenticateResult.Fail(Expired);
        if (isStrict && !rules.ValidateAudience && token.Audiences.Any())
            return AuthenticateResult.Fail(OtherAudience);

        var properties = new AuthenticationProperties { ExpiresUtc = DateTime.SpecifyKind(token.ValidTo, DateTimeKind.Utc) };
        try
        {
            return AuthenticateResult.Success(new AuthenticationTicket(claims.UserOf(token, isStrict), properties, "JWT"));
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
        SecurityTokenInvalidAudienceException => OtherAudience,
        SecurityTokenInvalidIssuerException => "The token is from another issuer ('iss').",
        SecurityTokenInvalidSignatureException => "The token's signature fits none of the relay's keys.",
        _ => "The token is not a signed JWT, or one of its claims is malformed.",
    };
}
