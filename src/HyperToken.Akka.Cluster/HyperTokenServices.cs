using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using HyperToken.Clustering.Hosting;
using HyperToken.Topics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace HyperToken.Clustering;

/// <summary>Adds HyperToken to the services of a host.</summary>
/// <remarks>Akka.Hosting runs the callback of <c>AddAkka</c> after the container is built: too late to add a service.</remarks>
public static class HyperTokenServices
{
    /// <summary>
    /// Does what <see cref="HyperTokenHosting.WithHyperToken"/> does, and registers <see cref="ITopics"/> unless the application
    /// has its own. It reads the section <c>HyperToken</c> of the host's configuration. The peer starts before the application's actors.
    /// </summary>
    /// <param name="services">The services, after <c>AddAkka</c>. Without any cluster settings, the node runs as a single process.</param>
    /// <exception cref="InvalidOperationException"><c>AddAkka</c> has not been called.</exception>
    public static IServiceCollection AddHyperToken(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.Decorate<AkkaConfigurationBuilder>(Configure);

        // Start the peer early: actors that inject ITopics would otherwise block the threads that it needs to start. WaitAny waits without
        // throwing: a failure is reported when the host starts.
        services.Decorate<ActorSystem>((system, _) => Task.WaitAny(ClusterPeer.FindOrStartAsync(system, new ClusterPeerOptions())));
        services.AddOptions().TryAddSingleton<ITopics>(provider => ClusterPeer.Of(provider.GetRequiredService<ActorSystem>()).Topics);
        return services;
    }

    /// <summary>Does the same as <see cref="AddHyperToken(IServiceCollection)"/>, with options that override the configuration.</summary>
    /// <param name="services">The services, after <c>AddAkka</c>.</param>
    /// <param name="configure">Sets the options.</param>
    public static IServiceCollection AddHyperToken(this IServiceCollection services, Action<HyperTokenOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        return services.AddHyperToken().Configure(configure);
    }

    private static void Configure(AkkaConfigurationBuilder akka, IServiceProvider provider)
    {
        SingleProcess.UseUnlessConfigured(akka);
        var options = provider.GetRequiredService<IOptions<HyperTokenOptions>>().Value;
        var settings = new HostSettings(provider.GetService<IConfiguration>(), options);
        akka.AddHocon(settings.ToHocon(fallback: akka.Configuration.GetOrElse(Config.Empty)), HoconAddMode.Prepend)
            .AddSetup(new HostedPeer.ConfiguredSetup(settings.Role, settings.Address))
            .WithPeer();
    }

    /// <summary>Adds a step to the factory that <c>AddAkka</c> has registered for a service.</summary>
    private static void Decorate<T>(this IServiceCollection services, Action<T, IServiceProvider> then)
        where T : class
    {
        var old = services.LastOrDefault(each => each.ServiceType == typeof(T) && !each.IsKeyedService);
        if (old?.ImplementationFactory is not { } create)
            throw new InvalidOperationException("Call AddHyperToken after AddAkka.");

        services[services.IndexOf(old)] = ServiceDescriptor.Singleton(provider =>
        {
            var service = (T)create(provider);
            then(service, provider);
            return service;
        });
    }
}
