using Akka.Actor;
using Akka.Discovery;
using Akka.Event;
using HyperToken.Clustering;
using HyperToken.Configuration;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Stopping;

namespace HyperToken.Discovery;

/// <summary>Registers instances of services in the overlay, where <see cref="HyperTokenDiscovery"/> finds them.</summary>
/// <example><code>
/// ServiceDirectory.For(system).Register(new Lookup("shop"), new ServiceDiscovery.ResolvedTarget("10.0.0.5", 8080));
/// </code></example>
public sealed class ServiceDirectory : IExtension
{
    /// <summary>The maximum number of concurrent requests. A peer allows 64, and the application may make claims too.</summary>
    private const int MaxRequests = 32;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);
    private readonly SemaphoreSlim _requests = new(MaxRequests);
    private readonly DiscoveryPeer _peer;
    private readonly HyperTokenExtension _extension;
    private readonly ILoggingAdapter _log;
    private readonly ShutdownTask _shutdownTask;

    private ServiceDirectory(ExtendedActorSystem system)
    {
        Settings = DiscoverySettings.Of(system);
        Keys = new ServiceKeys(Settings.Secret);
        _log = Logging.GetLogger(system, typeof(ServiceDirectory));
        _extension = HyperTokenExtension.For(system);
        _peer = new DiscoveryPeer(system, Settings);

        // Unregister instances before anything closes, while the peer still runs.
        _shutdownTask = new ShutdownTask(system, CoordinatedShutdown.PhaseBeforeServiceUnbind, "hypertoken-unregister");

        // A host closes its web server before it shuts the actor system down, so unregister as soon as the host begins to stop.
        HostedShutdown.HostOf(system)?.ApplicationStopping.Register(() => _ = _shutdownTask.StopAllAsync());
    }

    internal DiscoverySettings Settings { get; }

    internal ServiceKeys Keys { get; }

    internal DateTimeOffset Now => _extension.Clock.WallClock.GetUtcNow();

    /// <summary>Returns the directory of an actor system, and starts its peer on first use.</summary>
    /// <exception cref="HyperTokenConfigurationException">A setting is invalid.</exception>
    public static ServiceDirectory For(ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        return system.WithExtension<ServiceDirectory, Provider>();
    }

    /// <summary>
    /// Registers an instance until the registration is disposed or the actor system shuts down. If the process crashes, lookups return the
    /// instance for up to 90 seconds more. The call returns at once: see <see cref="ServiceRegistration.Registered"/>.
    /// </summary>
    /// <param name="service">
    /// The lookup that finds the instance: the name of the service, and the port name and protocol if it has several ports.
    /// </param>
    /// <param name="instance">
    /// The host name or IP address, and the port. The property <c>Address</c> is ignored: clients resolve the host.
    /// </param>
    /// <exception cref="ArgumentException">The host is neither a name nor an IP address, or the port is out of range.</exception>
    public ServiceRegistration Register(Lookup service, ServiceDiscovery.ResolvedTarget instance)
    {
        ArgumentNullException.ThrowIfNull(service);
        ArgumentNullException.ThrowIfNull(instance);
        ServiceKeys.ValidateInstance(instance);
        var registration = new ServiceRegistration(this, service, instance, _log);
        _shutdownTask.Add(registration, () => registration.DisposeAsync().AsTask(), registration.Stopped);
        return registration;
    }

    /// <summary>Completes when the directory's own peer runs, if it has one. Fails with the reason if it cannot start.</summary>
    internal Task Started => _peer.Started;

    /// <summary>Finds the instances of a service that have not left.</summary>
    /// <param name="service">The service.</param>
    /// <param name="timeout">The time-out. When it expires, the instances found so far are returned.</param>
    /// <exception cref="TimeoutException">No peer has answered in time.</exception>
    /// <exception cref="InvalidOperationException">There is no peer to ask.</exception>
    internal async Task<IReadOnlyList<ServiceDiscovery.ResolvedTarget>> FindAsync(Lookup service, TimeSpan timeout)
    {
        using var deadline = new CancellationTokenSource(timeout);
        while (true)
        {
            var slots = (await Task.WhenAll(Enumerable.Range(0, ServiceKeys.Pages).Select(page =>
                FindInPageAsync(service, page, deadline.Token))).ConfigureAwait(false))
                .SelectMany(page => page).ToArray();
            var unanswered = slots.Count(found => found is null);
            if (unanswered < slots.Length)
            {
                if (unanswered > 0)
                    _log.Info(
                        "Some instances of {Service} may be missing: {Unanswered} of {Slots} requests were not answered within {Limit}",
                        service.ServiceName,
                        unanswered,
                        slots.Length,
                        timeout);

                return [.. slots.SelectMany(found => found ?? []).Distinct()];
            }

            if (deadline.IsCancellationRequested)
                throw new TimeoutException(
                    $"No peer has answered within {timeout.TotalSeconds:0.#} s when asked who offers {service.ServiceName}."
                    + $" {_peer.NotReadyReason}".TrimEnd());

            // No request got a response, for example because the peer has no contacts yet, so retry.
            await Task.Delay(RetryDelay, deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Warns that clocks differ, at most once a minute.</summary>
    internal void WarnOfClockSkew(string finding) =>
        _extension.LimitLog.WarnOf(nameof(WarnOfClockSkew), $"Services may not find each other: {finding}. Synchronise the clocks.");

    internal Task<ClaimResult> FindAsync(byte[] key, CancellationToken stop) =>
        AskAsync(peer => peer.Claims.FindAsync(Claim.KeyOf(key), ClaimCaller.Discovery), stop);

    internal Task<ClaimResult> ClaimAsync(byte[] key, byte[] value, TimeSpan lifetime, KeyPair author, CancellationToken stop) =>
        AskAsync(peer => peer.Claims.MakeAsync(Claim.Sign(author, Claim.KeyOf(key), value, Now + lifetime), ClaimCaller.Discovery), stop);

    /// <summary>Runs a request on the peer. If the caller cancels, the request counts against the limit until it completes.</summary>
    internal async Task<ClaimResult> AskAsync(Func<HyperTokenPeer, Task<ClaimResult>> request, CancellationToken stop)
    {
        var peer = await _peer.GetAsync(stop).ConfigureAwait(false);
        await _requests.WaitAsync(stop).ConfigureAwait(false);
        return await RunAsync().WaitAsync(stop).ConfigureAwait(false);

        async Task<ClaimResult> RunAsync()
        {
            try
            {
                return await request(peer).ConfigureAwait(false);
            }
            finally
            {
                _requests.Release();
            }
        }
    }

    /// <summary>
    /// Finds the instances in each slot of a page (see <see cref="ServiceKeys"/>), if the page is in use. Null stands for a request that no
    /// peer responded to.
    /// </summary>
    private async Task<ServiceDiscovery.ResolvedTarget[]?[]> FindInPageAsync(Lookup service, int page, CancellationToken stop)
    {
        // The first page is always searched. A later page is in use only if an instance has marked it with a claim.
        if (page > 0)
        {
            if (await TryFindAsync(Keys.PageMarkKeyOf(service, page), stop).ConfigureAwait(false) is not { Answers: > 0 } mark)
                return [null];
            if (mark.Claims.Count == 0)
                return [];
        }

        return await Task.WhenAll(ServiceKeys.SlotsIn(page).Select(slot => FindInSlotAsync(Keys.SlotKeyOf(service, slot), stop)))
            .ConfigureAwait(false);
    }

    /// <summary>Finds the instances in a slot that have not left. Returns null if no peer responds in time.</summary>
    private async Task<ServiceDiscovery.ResolvedTarget[]?> FindInSlotAsync(byte[] slotKey, CancellationToken stop)
    {
        if (await TryFindAsync(slotKey, stop).ConfigureAwait(false) is not { Answers: > 0 } answer)
            return null;

        CheckClockSkew(answer);
        var instances = await Task.WhenAll(answer.Claims.Select(async claim =>
            Keys.Open(claim) is { } instance && !await HasLeftAsync(claim, stop).ConfigureAwait(false) ? instance : null))
                .ConfigureAwait(false);
        return [.. instances.OfType<ServiceDiscovery.ResolvedTarget>()];
    }

    /// <summary>Warns of clock skew if a claim should have expired long ago, or expires later than any registration can.</summary>
    private void CheckClockSkew(ClaimResult slot)
    {
        WarnIfLarge(slot.ClockSkew, "ahead of that of another peer");
        foreach (var claim in slot.Claims.Where(claim => Keys.Open(claim) is not null))
            WarnIfLarge(claim.Until - ServiceRegistration.Lifetime - Now, "behind that of an instance");

        void WarnIfLarge(TimeSpan difference, string direction)
        {
            if (difference > ServiceRegistration.MaxClockSkew)
                WarnOfClockSkew($"this machine's clock is at least {difference.TotalSeconds:0} s {direction}");
        }
    }

    /// <summary>
    /// Whether the author of a claim has unregistered. A claim cannot be withdrawn, so a leaving instance makes a second claim as a
    /// tombstone.
    /// </summary>
    private async Task<bool> HasLeftAsync(Claim claim, CancellationToken stop) =>
        await TryFindAsync(Keys.TombstoneKeyOf(claim.Author), stop).ConfigureAwait(false) is { } left
        && left.Claims.Any(tombstone => tombstone.Author == claim.Author);

    /// <summary>Returns the claims for a key, or null if the request timed out or this peer has stopped.</summary>
    private async Task<ClaimResult?> TryFindAsync(byte[] key, CancellationToken stop)
    {
        try
        {
            return await FindAsync(key, stop).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is OperationCanceledException or PeerUnavailableException or AskTimeoutException)
        {
            _log.Debug("A request in a service lookup was not answered: {Cause}", failure.Message);
            return null;
        }
    }

    private sealed class Provider : ExtensionIdProvider<ServiceDirectory>
    {
        public override ServiceDirectory CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
