using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace HyperToken.Relay.Clients;

/// <summary>
/// Aborts a request from any thread, until the request has ended. <see cref="HttpContext.Abort"/> may throw a
/// <see cref="NullReferenceException"/> if another thread ends the request at the same moment, and the server may use the objects of a
/// request again for the next one.
/// </summary>
internal sealed class RequestAborter
{
    private readonly Lock _gate = new();
    private IHttpRequestLifetimeFeature? _request;

    public RequestAborter(HttpContext context) => _request = context.Features.GetRequiredFeature<IHttpRequestLifetimeFeature>();

    /// <summary>Aborts the request, unless it has ended.</summary>
    public void Abort()
    {
        lock (_gate)
            _request?.Abort();
    }

    public void OnRequestEnding()
    {
        lock (_gate)
            _request = null;
    }
}
