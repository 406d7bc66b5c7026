using System.Security.Claims;
using ADRaffy.ENSNormalize;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Rooms;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace HyperToken.Node.Relay;

/// <summary>
/// Authenticates and authorizes clients by their JWTs. <c>sub</c> names the user, and <c>rooms</c> lists the rooms that the user may enter.
/// <c>publish</c> and <c>write</c>, if present, list the rooms in which the user may broadcast and change the room's state.
/// <c>*</c> matches every room and the lobby, which holds the clients that are in no room.
/// </summary>
internal sealed class JwtAccess(string keyFile, string? issuer, string? audience)
{
    private const string Enter = "rooms";
    private const string Publish = "publish";
    private const string Write = "write";

    private static readonly JsonWebTokenHandler Handler = new();

    /// <summary>The thumbprints of the signing keys that were read last. A reload compares them to detect a change.</summary>
    public string Thumbprints { get; private set; } = "";

    /// <summary>Reads the keys, updates <see cref="Thumbprints"/>, and returns settings that authenticate clients with the keys.</summary>
    /// <exception cref="UsageException">The file cannot be used, or the settings have a token already.</exception>
    public ClientSettings ApplyTo(ClientSettings settings)
    {
        if (settings.ClientToken is not null)
        {
            throw new UsageException(
                $"{JwtKeyFile.Option} and a client token exclude each other, because a client presents only one token.");
        }

        var keys = JwtKeyFile.Read(keyFile);
        Thumbprints = string.Join(' ', keys.Select(key => Convert.ToHexString(key.ComputeJwkThumbprint())));
        var rules = new TokenValidationParameters
        {
            IssuerSigningKeys = keys,
            ValidIssuer = issuer,
            ValidateIssuer = issuer is not null,
            ValidAudience = audience,
            ValidateAudience = audience is not null,
            ClockSkew = TimeSpan.FromMinutes(1),
        };
        return settings with { Authenticate = token => AuthenticateAsync(token, rules), Authorize = Authorize };
    }

    private static async Task<ClaimsPrincipal?> AuthenticateAsync(string text, TokenValidationParameters rules)
    {
        if (await Handler.ValidateTokenAsync(text, rules) is not { IsValid: true, SecurityToken: JsonWebToken token })
            return null;

        // A missing list falls back to "rooms", but an empty one grants nothing. Neither appears in token.Claims, so check the payload.
        // Room names are normalized with ENSNormalize, because .NET does not normalize without ICU.
        IEnumerable<Claim> RoomsFor(string right) => token.Claims
            .Where(claim => claim.Type == (token.TryGetPayloadValue<object>(right, out _) ? right : Enter))
            .Select(claim => new Claim(right, ENSNormalize.NF.NFC(claim.Value)));

        Claim[] claims =
            [.. token.Claims.Where(claim => claim.Type == "sub"), .. RoomsFor(Enter), .. RoomsFor(Publish), .. RoomsFor(Write)];
        return new ClaimsPrincipal(new ClaimsIdentity(claims, authenticationType: "JWT"));
    }

    private static ValueTask<RoomAccess> Authorize(RoomAccessRequest request)
    {
        bool May(string right) => request.User.FindAll(right).Any(room => room.Value == "*" || request.Is(room.Value));
        return new(new RoomAccess { MayEnter = May(Enter), MayPublish = May(Publish), MayWrite = May(Write) });
    }
}
