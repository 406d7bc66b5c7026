using System.Net;

namespace HyperToken.UserInput;

/// <summary>The one name that is allowed in an address to listen at.</summary>
internal static class Localhost
{
    private const string Name = "localhost:";

    /// <summary>Turns <c>localhost:PORT</c> into <c>127.0.0.1:PORT</c>, and returns any other text as it is.</summary>
    public static string Resolve(string endpoint) =>
        endpoint.StartsWith(Name, StringComparison.OrdinalIgnoreCase) ? $"{IPAddress.Loopback}:{endpoint[Name.Length..]}" : endpoint;
}
