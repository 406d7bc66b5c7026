using System.Text;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Listeners;

/// <summary>Writes one-line plain-text HTTP responses.</summary>
internal static class PlainTextResponse
{
    public static Task WriteAsync(HttpContext context, int status, string text)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = "text/plain";
        context.Response.ContentLength = Encoding.UTF8.GetByteCount(text);
        return context.Response.WriteAsync(text);
    }

    /// <summary>Tells a caller that only WebSockets are accepted here.</summary>
    public static Task UpgradeRequiredAsync(HttpContext context, string text = "WebSocket connection required. Use ws:// protocol.")
    {
        context.Response.Headers.Upgrade = "websocket";
        context.Response.Headers.Connection = "Upgrade";
        return WriteAsync(context, StatusCodes.Status426UpgradeRequired, text);
    }
}
