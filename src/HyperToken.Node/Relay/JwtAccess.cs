using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using ADRaffy.ENSNormalize;
using HyperToken.Configuration;
using HyperToken.Node.CommandLine;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Rooms;
using HyperToken.UserInput;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace HyperToken.Node.Relay;

/// <summary>
/// Lets clients do what their JWTs say. <c>sub</c> names the user and <c>rooms</c> the rooms that it may enter. <c>publish</c> and
/// <c>write</c> narrow down where it may do that. A star stands for every room, and for the lobby.
/// </summary>
internal sealed class JwtAccess(string keyFile, string? issuer, string? audience)
{
    public const string KeyOption = "--jwt-key-file";

    /// <summary>RFC 7518 asks for a secret as long as the hash.</summary>
    private const int MinSecretLength = 32;

    private const string Enter = "rooms";
    private const string Publish = "publish";
    private const string Write = "write";

    private static readonly JsonWebTokenHandler Handler = new();

    /// <summary>Reads the keys, and returns settings that check clients with them.</summary>
    /// <exception cref="UsageException">The file cannot be used, or the settings have a token already.</exception>
    public ClientSettings ApplyTo(ClientSettings settings)
    {
        if (settings.ClientToken is not null)
            throw new UsageException($"{KeyOption} and a client token exclude each other, because a client brings only one token.");

        var rules = new TokenValidationParameters
        {
            IssuerSigningKeys = ReadKeys(),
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

        // An empty list leaves no claim, but must not count as a missing one. Without ICU, .NET does not normalize names.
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

    private static SecurityKey PublicKeyOf(string pem)
    {
        try
        {
            var rsa = RSA.Create();
            rsa.ImportFromPem(pem);
            return new RsaSecurityKey(rsa);
        }
        catch (CryptographicException)
        {
            var curve = ECDsa.Create();
            curve.ImportFromPem(pem);
            return new ECDsaSecurityKey(curve);
        }
    }

    private List<SecurityKey> ReadKeys()
    {
        try
        {
            var keys = new List<SecurityKey>();
            var text = SavedText.Read(keyFile);
            for (var rest = text.AsSpan(); PemEncoding.TryFind(rest, out var found); rest = rest[found.Location.End..])
                keys.Add(PublicKeyOf(rest[found.Location].ToString()));

            // A public key must never serve as a secret, even if it is damaged.
            return keys.Count > 0
                ? keys
                : text.Contains("-----", StringComparison.Ordinal) ? throw new CryptographicException() : ReadSecrets();
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"{KeyOption} {keyFile} cannot be read: {unreadable.Message} Name a readable file.");
        }
        catch (Exception wrong) when (wrong is CryptographicException or ArgumentException)
        {
            throw new UsageException(
                $"{KeyOption} {keyFile} has no public key for RSA or ECDSA. Make one with: openssl pkey -in KEY -pubout");
        }
    }

    private List<SecurityKey> ReadSecrets()
    {
        var secrets = SecretFile.Read(KeyOption, keyFile, SettingsReader.MaxSecrets);
        return secrets.All(secret => secret.Length >= MinSecretLength)
            ? [.. secrets.Select(secret => new SymmetricSecurityKey(Encoding.ASCII.GetBytes(secret)))]
            : throw new UsageException(
                $"{KeyOption} {keyFile} has a secret of under {MinSecretLength} characters. Make one with: openssl rand -hex 32");
    }
}
