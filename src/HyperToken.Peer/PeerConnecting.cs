using Akka.Actor;
using Akka.Hosting;
using HyperToken.Online;
using HyperToken.Seeds;
using Microsoft.Extensions.DependencyInjection;

namespace HyperToken;

/// <summary>Takes a peer online in one call: it listens, joins, and joins again whenever it is alone.</summary>
public static class PeerConnecting
{
    /// <summary>
    /// Starts a peer, and returns it when it has joined. Disposing it leaves the network. A peer that listens also returns if no bootstrap
    /// peer answers: it warns and keeps trying, so that servers may start in any order.
    /// </summary>
    /// <param name="extension">The actor system's extension.</param>
    /// <param name="options">Where to listen, whom to join, and where to keep files.</param>
    /// <param name="stop">Cancels the call, and stops the peer that it has started.</param>
    /// <exception cref="ArgumentException">An address is invalid, or the peer neither listens nor has anybody to join.</exception>
    /// <exception cref="Configuration.HyperTokenConfigurationException">
    /// A setting is invalid, or the peer listens beyond loopback without a secret, and is not open.
    /// </exception>
    /// <exception cref="IOException">The port or the folder is in use, or cannot be used.</exception>
    /// <exception cref="SeedException">The peer does not listen, and no bootstrap peer has accepted it. The message says why.</exception>
    public static async Task<HyperTokenPeer> ConnectAsync(
        this HyperTokenExtension extension, ConnectOptions options, CancellationToken stop = default)
    {
        ArgumentNullException.ThrowIfNull(extension);
        ArgumentNullException.ThrowIfNull(options);

        var online = await OnlinePeer.StartAsync(extension, options).ConfigureAwait(false);
        try
        {
            if (await online.JoinAsync(stop).ConfigureAwait(false) is { } failure && options.Listen is null)
                throw new SeedException($"The peer has not joined. {failure}");

            return online.Peer;
        }
        catch
        {
            await online.AbortAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Registers a <see cref="HyperTokenPeer"/>, which goes online before the host starts its services, and leaves when the host stops.
    /// Handlers and readers that the services' constructors add therefore miss nothing. If no bootstrap peer answers, the peer warns and
    /// keeps trying.
    /// </summary>
    /// <param name="services">
    /// The services. If the application calls <c>AddAkka</c>, it does that first, and the peer runs in its system.
    /// </param>
    /// <param name="options">Where to listen, whom to join, and where to keep files.</param>
    public static IServiceCollection AddHyperTokenPeer(this IServiceCollection services, ConnectOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return services.AddHyperTokenPeer(_ => options);
    }

    /// <inheritdoc cref="AddHyperTokenPeer(IServiceCollection, ConnectOptions)"/>
    /// <param name="services">The services, after <c>AddAkka</c> if the application calls that.</param>
    /// <param name="createOptions">Makes the options from other services, such as the configuration or a validator.</param>
    public static IServiceCollection AddHyperTokenPeer(
        this IServiceCollection services, Func<IServiceProvider, ConnectOptions> createOptions)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(createOptions);
        if (services.Any(each => each.ServiceType == typeof(OnlinePeer)))
            throw new InvalidOperationException("A host has one peer, and AddHyperTokenPeer has been called before.");

        if (!services.Any(each => each.ServiceType == typeof(ActorSystem)))
            services.AddAkka("hypertoken", akka => akka.ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory()));

        // A container creates services synchronously. This waits for files and a port, but for no other peer.
        services.AddSingleton(provider =>
        {
            var extension = provider.GetRequiredService<ActorSystem>().HyperToken();
            return OnlinePeer.StartAsync(extension, createOptions(provider)).GetAwaiter().GetResult();
        });
        return services.AddSingleton(provider => provider.GetRequiredService<OnlinePeer>().Peer).AddHostedService<PeerLifetime>();
    }
}
