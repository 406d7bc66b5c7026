using System.CommandLine;

namespace HyperToken.Node.Relay;

/// <summary>The options with which <c>relay</c> takes JWTs from clients.</summary>
internal sealed class JwtOptions
{
    private readonly Option<string?> _keyFile = new(JwtKeyFile.Option)
    {
        Description = "Clients must bring a JWT that names their user and rooms. The file has public keys in PEM, or secrets for HS256, "
            + "one on each line",
        HelpName = "FILE",
    };

    private readonly Option<string?> _issuer = new("--jwt-issuer") { Description = "The 'iss' that JWTs must have", HelpName = "TEXT" };
    private readonly Option<string?> _audience = new("--jwt-audience") { Description = "The 'aud' that JWTs must have", HelpName = "TEXT" };

    public Option[] All => [_keyFile, _issuer, _audience];

    /// <returns>Null if clients need no JWT.</returns>
    /// <exception cref="UsageException">The options do not fit together.</exception>
    public JwtAccess? Read(ParseResult parsed)
    {
        var (issuer, audience) = (parsed.GetValue(_issuer), parsed.GetValue(_audience));
        if (parsed.GetValue(_keyFile) is { } path)
            return new JwtAccess(path, issuer, audience);

        return (issuer ?? audience) is null
            ? null
            : throw new UsageException($"{_issuer.Name} and {_audience.Name} make no sense without {_keyFile.Name} FILE.");
    }
}
