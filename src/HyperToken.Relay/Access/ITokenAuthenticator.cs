using Microsoft.AspNetCore.Authentication;

namespace HyperToken.Relay.Access;

/// <summary>Authenticates the clients of a relay that has no web application to do it.</summary>
internal interface ITokenAuthenticator
{
    /// <summary>Returns the user that a token names. The message of a failure is sent to the client.</summary>
    Task<AuthenticateResult> AuthenticateAsync(string token);
}
