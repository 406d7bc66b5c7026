using System.CommandLine;

namespace HyperToken.Node.Relay;

/// <summary>The options of <c>relay</c> for JWT authentication.</summary>
internal sealed class JwtOptions
{
    private readonly Option<string?> _keyFile = new(JwtKeyFile.Option)
    {
        Description = "Require clients to present a JWT that names their user and rooms. The file contains public keys in PEM, "
            + "or HS256 secrets, one per line. Cannot be combined with client tokens",
        HelpName = "FILE",
    };

    private readonly Option<string?> _issuer =
        new("--jwt-issuer") { Description = "Required issuer ('iss') of client JWTs", HelpName = "TEXT" };
    private readonly Option<string?> _audience =
        new("--jwt-audience") { Description = "Required audience ('aud') of client JWTs", HelpName = "TEXT" };

    public Option[] All => [_keyFile, _issuer, _audience];

    /// <returns>Null if clients need no JWT.</returns>
    /// <exception cref="UsageException">An issuer or audience is given without a key file.</exception>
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
