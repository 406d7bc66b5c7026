using HyperToken.Actors;
using HyperToken.Common;
using HyperToken.Configuration;
using HyperToken.FanOut;
using HyperToken.LifeCycle;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Peer;
using HyperToken.Runtime;

namespace HyperToken.Stopping;

/// <summary>Carries out the steps of a <see cref="GracefulStop"/> for a live peer.</summary>
internal sealed class StopSteps(
    PeerRequester requester, PeerDrain drain, PeerProtocols protocols, PublishQueue publications, PeerLifeCycle lifeCycle,
    HyperTokenSettings settings, PeerClock clock)
    : IStopHost<Task>
{
    public Instant Now => clock.Now;

    public TimeSpan? ConfiguredWait => settings.Publish.ConfiguredLeaveWait;

    public bool DoProtocolsStillPublish => protocols.Stops.Any(protocol => protocol.StillPublishes);

    public TimeSpan DrainTime { get; private set; }

    public async Task Drain(TimeSpan limit) => DrainTime = await drain.DrainBeforeStopAsync(limit).ConfigureAwait(false);

    public async Task SendBacklog(TimeSpan limit)
    {
        if (lifeCycle.ExpulsionReason is not null)
            return;

        var progress = await MeasureAsync().ConfigureAwait(false);
        var wait = new SendWait(progress, Now, minPatience: TimeSpan.Zero, limit);
        while (wait.HasBacklog(progress, Now))
        {
            await Task.Delay(SendWait.PollInterval).ConfigureAwait(false);
            progress = await MeasureAsync().ConfigureAwait(false);
        }

        Task<SendProgress> MeasureAsync() => requester.AskAsync<SendProgress>(PeerRequests.GetSendProgress.Instance);
    }

    public Task StopHandlers() => Task.WhenAll(protocols.Stops.Select(protocol => protocol.StopHandlersAsync()));

    public void RefuseMessages()
    {
        publications.SetStopping(true);
        foreach (var protocol in protocols.Stops)
            protocol.RefuseMessages();
    }

    /// <summary>A peer that has stopped has closed its queue for good. One that has crashed meanwhile accepts broadcasts again.</summary>
    public void EndRefusal() => publications.SetStopping(false);

    public IEnumerable<Task> FinishProtocols(TimeSpan limit) => protocols.Stops.SelectMany(protocol => protocol.Finish(limit));

    public Task AnnounceStop() => Task.WhenAll(protocols.Stops.Select(protocol => protocol.AnnounceStopAsync()));

    public Task StopPeer(TimeSpan wait, TimeSpan sendLimit) =>
        requester.AskAsync<PeerRequests.Done>(new PeerRequests.Stop(wait, sendLimit), sendLimit + settings.Link.CloseTimeout);
}
