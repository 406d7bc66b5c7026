using System.Net;
using Akka.Actor;
using HyperToken.Listeners.Admin;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HyperToken.Relay.Admin;

/// <summary>Adds the admin endpoint to a host that runs a peer.</summary>
public static class AdminHosting
{
    /// <summary>The port that <c>hypertoken status</c> queries by default.</summary>
    private const int DefaultPort = 9100;

    /// <summary>Opens the admin endpoint at 127.0.0.1:9100, separate from the host's web server. Only this machine reaches it.</summary>
    /// <param name="services">The services. They have the <see cref="ActorSystem"/>, whose peer starts with the host.</param>
    public static IServiceCollection AddHyperTokenAdmin(this IServiceCollection services) =>
        services.AddHyperTokenAdmin(new AdminSettings { Listen = new IPEndPoint(IPAddress.Loopback, DefaultPort) });

    /// <summary>Opens the admin endpoint on a port of its own. Any address but loopback requires a token.</summary>
    /// <param name="services">The services. They have the <see cref="ActorSystem"/>, whose peer starts with the host.</param>
    /// <param name="settings">Where to listen, and who may ask.</param>
    /// <exception cref="AdminSettingsException">The settings are not allowed.</exception>
    public static IServiceCollection AddHyperTokenAdmin(this IServiceCollection services, AdminSettings settings)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(settings);
        settings.Check();
        return services.AddSingleton<IHostedService>(provider => new HostedAdmin(provider, settings));
    }
}
