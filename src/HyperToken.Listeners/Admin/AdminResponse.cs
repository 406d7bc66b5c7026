using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Listeners.Admin;

/// <summary>An HTTP response, ready to be sent.</summary>
/// <param name="Status">The HTTP status.</param>
/// <param name="ContentType">The media type of the content.</param>
/// <param name="Content">The content.</param>
internal sealed record AdminResponse(int Status, string ContentType, byte[] Content)
{
    private const string Json = "application/json; charset=utf-8";

    public IReadOnlyDictionary<string, string> Headers { get; init; } = new Dictionary<string, string>();

    public static AdminResponse Of(object record, JsonSerializerOptions? options = null) => new(
        StatusCodes.Status200OK, Json, JsonSerializer.SerializeToUtf8Bytes(record, record.GetType(), options ?? JsonSerializerOptions.Web));

    public static AdminResponse Of(string contentType, byte[] content) => new(StatusCodes.Status200OK, contentType, content);

    public static AdminResponse Of(AdminRefusal refusal) => Of(new ErrorLine(refusal.Error)) with
    {
        Status = refusal.Status,
        Headers = HeadersOf(refusal.Status),
    };

    private static Dictionary<string, string> HeadersOf(int status) => status switch
    {
        StatusCodes.Status401Unauthorized => new() { ["WWW-Authenticate"] = "Bearer" },
        StatusCodes.Status429TooManyRequests or StatusCodes.Status503ServiceUnavailable => new() { ["Retry-After"] = "1" },
        _ => [],
    };

    private sealed record ErrorLine(string Error);
}
