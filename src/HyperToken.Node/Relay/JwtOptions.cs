using System.CommandLine;
using HyperToken.Configuration;

namespace HyperToken.Node.Relay;

/// <summary>The options of <c>relay</c> for JWT authentication.</summary>
internal sealed class JwtOptions
{
    public const string AuthorityOption = "--jwt-authority";

    private readonly Option<string?> _authority = new(AuthorityOption)
    {
        Description = "Require clients to present a JWT of this OpenID Connect issuer, which names their user and rooms. The relay fetches "
            + "the issuer's keys, and follows their rotation. Needs --jwt-audience or --jwt-client",
        HelpName = "URL",
    };

    private readonly Option<string?> _keyFile = new(JwtKeyFile.Option)
    {
        Description = "Require clients to present a JWT that names their user and rooms. The file contains public keys or certificates "
            + "in PEM, or HS256 secrets, one per line. Cannot be combined with client tokens",
        HelpName = "FILE",
    };

    private readonly Option<string?> _issuer = new("--jwt-issuer")
    {
        Description = $"Required issuer ('iss') of client JWTs. With {AuthorityOption}, the authority's own issuer is accepted too",
        HelpName = "TEXT",
    };

    private readonly Option<string?> _clients = new("--jwt-client")
    {
        Description = "Allowed applications ('client_id' or 'azp') of client JWTs, separated by commas. For issuers whose tokens have no "
            + "audience, such as Cognito and Clerk",
        HelpName = "IDS",
    };

    private readonly Option<string?> _tenants = new("--jwt-tenant")
    {
        Description = "Allowed tenants ('tid') of client JWTs, separated by commas. For an authority of Entra ID that serves many tenants",
        HelpName = "IDS",
    };

    private readonly Option<string?> _audience =
        new("--jwt-audience") { Description = "Required audience ('aud') of client JWTs", HelpName = "TEXT" };

    private readonly Option<string?> _userClaim = ClaimOption("user", "names the user [default: sub]");
    private readonly Option<string?> _roomsClaim =
        ClaimOption("rooms", "lists the rooms that the user may enter, such as groups or app_metadata.rooms [default: rooms]");
    private readonly Option<string?> _publishClaim =
        ClaimOption("publish", "lists the rooms and channels in which the user may broadcast [default: publish]");
    private readonly Option<string?> _writeClaim =
        ClaimOption("write", "lists the rooms in which the user may change the state [default: write]");
    private readonly Option<string?> _channelsClaim =
        ClaimOption("channels", "lists the channels that the user may join [default: channels]");

    public Option<string?>[] All =>
        [_authority, _keyFile, _issuer, _audience, _clients, _tenants, _userClaim, _roomsClaim, _publishClaim, _writeClaim, _channelsClaim];

    /// <returns>Null if clients need no JWT.</returns>
    /// <exception cref="UsageException">The options name no source of keys, or two, or an authority but no application.</exception>
    public JwtAccess? Read(ParseResult parsed)
    {
        var keyFile = parsed.GetValue(_keyFile);
        var authority = parsed.GetValue(_authority);
        if (keyFile is not null && authority is not null)
            throw new UsageException($"{_keyFile.Name} and {_authority.Name} exclude each other. Name one source of keys.");
        if (keyFile is null && authority is null)
        {
            return All.FirstOrDefault(option => parsed.GetValue(option) is not null) is { } given
                ? throw new UsageException($"{given.Name} makes no sense without {_keyFile.Name} FILE or {_authority.Name} URL.")
                : null;
        }

        var claims = new JwtClaims(
            parsed.GetValue(_userClaim) ?? "sub",
            parsed.GetValue(_roomsClaim) ?? "rooms",
            parsed.GetValue(_publishClaim) ?? "publish",
            parsed.GetValue(_writeClaim) ?? "write",
            parsed.GetValue(_channelsClaim) ?? "channels");
        var required = new JwtRequirements(
            parsed.GetValue(_issuer), parsed.GetValue(_audience), ReadIds(parsed, _clients), ReadIds(parsed, _tenants));
        if (authority is not null && !required.NamesApplication)
        {
            throw new UsageException($"{_authority.Name} would admit the tokens of the issuer's other applications. "
                + $"Add {_audience.Name} TEXT, or {_clients.Name} IDS if your tokens have no audience.");
        }

        return new JwtAccess(keyFile, authority is null ? null : new JwtAuthority(ParseAuthority(authority)), required, claims);
    }

    /// <summary>Refuses an empty list, as from a variable that is not set, because it would turn the check off.</summary>
    private static string[] ReadIds(ParseResult parsed, Option<string?> option)
    {
        if (parsed.GetValue(option) is not { } text)
            return [];

        return ListText.Split(text) is [_, ..] ids ? ids : throw new UsageException($"{option.Name} is empty. Name at least one id.");
    }

    private static Option<string?> ClaimOption(string name, string purpose) =>
        new($"--jwt-{name}-claim") { Description = $"The claim that {purpose}", HelpName = "NAME" };

    private static Uri ParseAuthority(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "https" } or { Scheme: "http", IsLoopback: true }
            ? url
            : throw new UsageException($"{AuthorityOption} is '{text}'; allowed: an https:// address, or http:// on this machine");
}
