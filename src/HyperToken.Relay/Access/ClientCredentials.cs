using System.Globalization;
using System.Security.Claims;
using HyperToken.Listeners;
using HyperToken.Listeners.Access;
using HyperToken.Overlay;
using HyperToken.Relay.Clients;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Net.Http.Headers;

namespace HyperToken.Relay.Access;

/// <summary>Authenticates one client: when it connects, and again for each new token that it presents.</summary>
internal sealed class ClientCredentials(SharedRelayState shared, HttpContext http)
{
    public const int MaxTokenLength = EdgeServer.MaxTokenLength;

    private const string ExpiryClaim = "exp";

    /// <summary>The lifetime of a token that had expired when it was accepted, because the authenticator allows for clock skew.</summary>
    private static readonly TimeSpan SkewedLifetime = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan MaxLifetime = TimeSpan.FromDays(3650);

    private AuthenticationTicket? _ticket = http.Features.Get<IAuthenticateResultFeature>()?.AuthenticateResult?.Ticket;
    private bool _hasSharedToken;
    private bool _isForeign;

    /// <summary>The user's id, or empty if the client is anonymous.</summary>
    public string User => IdOf(http.User);

    /// <summary>Whether the client has presented the relay's shared token, or has a user.</summary>
    public bool IsAuthenticated => _hasSharedToken || HasUser;

    public Instant ExpiresAt { get; private set; } = Instant.Never;

    /// <summary>Whether the client has a JWT, and has offered to replace it. A page cannot send a new cookie over its WebSocket.</summary>
    public bool IsRenewable =>
        _ticket is not null && http.User.FindFirst(ExpiryClaim) is not null && http.Request.Query["hypertoken-renews"] == "1";

    private bool HasUser => http.User.Identities.Any(identity => identity.IsAuthenticated);

    /// <summary>
    /// Leaves only the token that the page itself has presented. The browser adds cookies, passwords and certificates for any page, and a
    /// proxy in front may have turned them into headers.
    /// </summary>
    /// <returns>False if the application has authenticated a user for whom that token does not vouch.</returns>
    public async Task<bool> TryDropAmbientCredentialsAsync()
    {
        var token = AccessToken.ReadFrom(http.Request);
        http.Request.Headers.Remove(HeaderNames.Cookie);
        http.Features.Set<ISessionFeature>(null);
        _isForeign = true;
        if (!HasUser)
            return true;

        // Treating the client as anonymous would skip the policies that it has passed as that user.
        return token is not null && _ticket is not null && TryAccept(await AuthenticateAsync(token).ConfigureAwait(false)) is null;
    }

    /// <param name="required">The relay's shared token, if it has one.</param>
    /// <returns>Why the client is refused, or null.</returns>
    public async Task<string?> TryAdmitAsync(AccessToken? required)
    {
        const string Missing = "A token is required: the option 'token' of a page, or ws://relay?token=TOKEN for other clients.";
        var token = AccessToken.ReadFrom(http.Request);
        if (required?.IsPresentedBy(http.Request) == false)
            return token is null ? Missing : "The token is not one of this relay's.";

        _hasSharedToken = required is not null;
        if (shared.Settings.Authenticator is not null)
            return token is null ? Missing : TryAccept(await AuthenticateAsync(token).ConfigureAwait(false));

        ExpiresAt = ReadExpiry();
        return null;
    }

    /// <returns>Why the token is refused, or null. After a refusal, the previous token stays in effect.</returns>
    public async Task<string?> TryRenewAsync(string token)
    {
        var result = await AuthenticateAsync(token).ConfigureAwait(false);
        var refusal = result.Succeeded && IdOf(result.Principal) != User ? "The token is for another user." : TryAccept(result);

        // The access check may read the token from the request.
        if (refusal is null)
            OfferedCredentials.ShowInQuery(http, token);

        return refusal;
    }

    private static string IdOf(ClaimsPrincipal user) => user.Identity is { IsAuthenticated: true } identity
        ? user.FindFirstValue(ClaimTypes.NameIdentifier) ?? user.FindFirstValue("sub") ?? identity.Name ?? ""
        : "";

    private string? TryAccept(AuthenticateResult result)
    {
        if (!result.Succeeded)
            return result.Failure!.Message;

        _ticket = result.Ticket;
        http.User = result.Principal;
        ExpiresAt = ReadExpiry();
        return null;
    }

    private Instant ReadExpiry()
    {
        var date = DateTimeOffset.UtcNow;
        var isJwt = double.TryParse(http.User.FindFirstValue(ExpiryClaim), CultureInfo.InvariantCulture, out var expiry);
        var secondsLeft = (_ticket?.Properties.ExpiresUtc - date)?.TotalSeconds ?? (isJwt ? expiry - date.ToUnixTimeSeconds() : null);

        // Other requests extend a cookie without the relay's knowledge. The page shows it when it reconnects.
        return secondsLeft is not { } seconds || seconds > MaxLifetime.TotalSeconds
            ? Instant.Never
            : shared.Clock.Now + (seconds > 0 ? TimeSpan.FromSeconds(seconds) : SkewedLifetime);
    }

    private Task<AuthenticateResult> AuthenticateAsync(string token) => token.Length > MaxTokenLength
        ? Task.FromResult(AuthenticateResult.Fail($"The token has {token.Length} characters; allowed: {MaxTokenLength}."))
        : shared.Settings.Authenticator?.AuthenticateAsync(token) ?? AskApplicationAsync(token);

    /// <summary>
    /// Runs the application's authentication, and the policy of its endpoint, on a copy of the client's request. Authentication handlers
    /// cache their result for the length of a request.
    /// </summary>
    private async Task<AuthenticateResult> AskApplicationAsync(string token)
    {
        var scope = http.RequestServices.CreateAsyncScope();
        await using var disposal = scope.ConfigureAwait(false);
        var copy = new DefaultHttpContext { RequestServices = scope.ServiceProvider };
        var request = http.Request;
        copy.Request.Method = request.Method;
        copy.Request.Scheme = request.Scheme;
        copy.Request.PathBase = request.PathBase;
        copy.Request.Path = request.Path;
        copy.Request.QueryString = request.QueryString;
        OfferedCredentials.ShowInQuery(copy, token);
        foreach (var header in request.Headers.Where(each => !_isForeign || each.Key == HeaderNames.Host))
            copy.Request.Headers.Add(header);

        copy.Request.Headers.Authorization = $"Bearer {token}";

        // A policy with several schemes joins their names.
        foreach (var scheme in _ticket!.AuthenticationScheme.Split(';'))
        {
            if (await copy.AuthenticateAsync(scheme).ConfigureAwait(false) is { Succeeded: true } result
                && await MeetsPolicyAsync(result.Principal, scope.ServiceProvider).ConfigureAwait(false))
                return result;
        }

        return AuthenticateResult.Fail("The application does not accept the token.");
    }

    private async Task<bool> MeetsPolicyAsync(ClaimsPrincipal user, IServiceProvider services)
    {
        if (services.GetService<IAuthorizationPolicyProvider>() is not { } policies)
            return true;

        var metadata = http.GetEndpoint()?.Metadata ?? EndpointMetadataCollection.Empty;
        var policy = await AuthorizationPolicy
            .CombineAsync(policies, metadata.GetOrderedMetadata<IAuthorizeData>(), metadata.GetOrderedMetadata<AuthorizationPolicy>())
            .ConfigureAwait(false);
        return policy is null
            || (await services.GetRequiredService<IAuthorizationService>().AuthorizeAsync(user, http, policy).ConfigureAwait(false))
                .Succeeded;
    }
}
