using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace HyperToken.SignalR;

/// <summary>Connects the SignalR hubs of an Akka cluster.</summary>
public static class HyperTokenSignalR
{
    /// <summary>
    /// Lets every hub reach its clients, groups and users on all nodes. A node that reconnects receives the messages that it missed.
    /// </summary>
    /// <param name="builder">
    /// The SignalR builder. Also call <c>services.AddAkka</c> and <c>services.AddHyperToken</c>, before or after this method.
    /// </param>
    public static ISignalRServerBuilder AddHyperToken(this ISignalRServerBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddSingleton(typeof(HubLifetimeManager<>), typeof(ClusterLifetimeManager<>));
        return builder;
    }
}
