using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace HyperToken.Node.Tests.Access;

/// <summary>An OpenID Connect issuer on this machine.</summary>
public sealed class Issuer : IAsyncLifetime
{
    public const string Audience = "rooms";

    private WebApplication _server = null!;

    public RsaSecurityKey Key { get; set; } = NewKey();

    public bool IsDown { get; set; }

    /// <summary>The issuer's name in its metadata; null for its address.</summary>
    public string? Name { get; set; }

    /// <summary>The only issuer for which the key is valid, as Entra ID publishes it.</summary>
    public string? KeyIssuer { get; set; }

    public bool PublishesKey { get; set; } = true;

    public Predicate<HttpRequest> IsBlocked { get; set; } = _ => false;

    public string Address => _server.Urls.Single();

    public TokenValidationParameters Rules => new() { IssuerSigningKey = Key, ValidIssuer = Address, ValidAudience = Audience };

    public static RsaSecurityKey NewKey() => new(RSA.Create(2048)) { KeyId = $"{Guid.NewGuid()}" };

    public static long InSeconds(int seconds) => DateTimeOffset.UtcNow.ToUnixTimeSeconds() + seconds;

    public static WebApplicationBuilder WebServer()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        return builder;
    }

    /// <summary>Issues a token that is valid for an hour, unless the claims say otherwise. A null audience is left out.</summary>
    public string Sign(object claims, SecurityKey? key = null)
    {
        var payload = JsonSerializer.SerializeToNode(claims)!.AsObject();
        payload.TryAdd("iss", Address);
        payload.TryAdd("aud", Audience);
        payload.TryAdd("exp", InSeconds(3600));
        if (payload["aud"] is null)
            payload.Remove("aud");

        return new JsonWebTokenHandler { SetDefaultTimesOnTokenCreation = false }
            .CreateToken(payload.ToJsonString(), new SigningCredentials(key ?? Key, SecurityAlgorithms.RsaSha256));
    }

    public async Task InitializeAsync()
    {
        _server = WebServer().Build();
        _server.Use((http, next) => IsBlocked(http.Request) ? Results.StatusCode(403).ExecuteAsync(http) : next(http));
        _server.MapGet("/.well-known/openid-configuration", () =>
            IsDown ? Results.StatusCode(500) : Results.Json(new { issuer = Name ?? Address, jwks_uri = $"{Address}/keys" }));
        _server.MapGet("/keys", () =>
        {
            var key = JsonWebKeyConverter.ConvertFromRSASecurityKey(Key);
            return new { keys = new[] { new { key.Kty, key.Kid, key.N, key.E, issuer = KeyIssuer } }.Where(_ => PublishesKey) };
        });
        await _server.StartAsync();
    }

    public async Task DisposeAsync() => await _server.DisposeAsync();
}
