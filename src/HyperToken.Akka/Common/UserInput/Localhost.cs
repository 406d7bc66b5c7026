using System.Net;

namespace HyperToken.Common.UserInput;

/// <summary>Resolves <c>localhost</c>, the only host name allowed in a listening address.</summary>
internal static class Localhost
{
    private const string Name = "localhost:";

    /// <summary>Turns <c>localhost:PORT</c> into <c>127.0.0.1:PORT</c>, and returns any other text as it is.</summary>
    public static string Resolve(string endpoint) =>
        endpoint.StartsWith(Name, StringComparison.OrdinalIgnoreCase) ? $"{IPAddress.Loopback}:{endpoint[Name.Length..]}" : endpoint;
}
