using Microsoft.AspNetCore.Authentication;

namespace HyperToken.Relay.Access;

/// <summary>Authenticates the clients of a relay that has no web application to do it.</summary>
internal interface ITokenAuthenticator
{
    /// <summary>The tokens that it accepts only because the relay is lenient, as clauses of a sentence.</summary>
    IEnumerable<string> Openings { get; }

    /// <summary>Returns the user that a token names. The message of a failure is sent to the client.</summary>
    Task<AuthenticateResult> AuthenticateAsync(string token);
}
