using System.Net;

namespace HyperToken.Common.UserInput;

/// <summary>Reads the addresses to listen on.</summary>
internal static class Endpoints
{
    /// <summary>Parses an endpoint, or returns null if the text is invalid. The port is required.</summary>
    public static IPEndPoint? TryParse(string? text) =>
        text is not null && text.LastIndexOf(':') > text.LastIndexOf(']') && IPEndPoint.TryParse(Localhost.Resolve(text), out var endpoint)
            ? endpoint
            : null;
}
