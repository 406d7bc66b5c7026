using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace HyperToken.Relay.Access;

/// <summary>
/// Shows a page's offered token to a web application as <c>Request.Query["token"]</c>. Authentication and policies run before a relay's
/// middleware or route. Once the application is built, only the host's event for the start of a request comes earlier.
/// </summary>
internal sealed class OfferedTokenObserver : IObserver<KeyValuePair<string, object?>>
{
    private const string Request = "Microsoft.AspNetCore.Hosting.HttpRequestIn";
    private const string RequestStart = $"{Request}.Start";

    /// <summary>The subscription ends with the application's services.</summary>
    public static void Register(IServiceProvider services) =>
        services.GetService<DiagnosticListener>()?.Subscribe(new OfferedTokenObserver(), IsWanted);

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value is { Key: RequestStart, Value: HttpContext http })
            OfferedCredentials.ShowTokenInQuery(http);
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }

    /// <summary>The host traces a request that an observer wants, so the application's other requests are left out.</summary>
    private static bool IsWanted(string name, object? subject, object? _) =>
        name == RequestStart || (name == Request && subject is HttpContext http && OfferedCredentials.TokenOf(http.Request) is not null);
}
