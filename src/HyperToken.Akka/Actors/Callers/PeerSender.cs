using Akka.Actor;
using Akka.Event;
using HyperToken.Common;
using HyperToken.Configuration;
using HyperToken.FanOut;
using HyperToken.LifeCycle;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;
using HyperToken.Runtime;

namespace HyperToken.Actors;

/// <summary>Submits broadcasts and direct messages to a peer, and applies their time-outs. Any thread may call it.</summary>
internal sealed class PeerSender(
    PublishQueue queue, OwnValidation? validation, PeerRequester requester, PeerLifeCycle lifeCycle, HyperTokenSettings settings,
    LimitLog limitLog, Func<ILoggingAdapter> createLog)
{
    private readonly TimeSpan _askTimeout = settings.AskTimeout;
    private readonly CallQueue _largeSends = new("large messages", ChunkSender.MaxMessages, settings.Peer.Calls, requester);

    public bool IsBackPressured => queue.IsBackPressured;

    /// <summary>Its callers must get an answer within <c>hypertoken.ask-timeout</c>.</summary>
    public JoinGate Gate { get; } = new(settings.AskTimeout / 2);

    public TimeSpan CheckReachTimeout(TimeSpan limit)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(limit, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(limit, _askTimeout);
        return limit;
    }

    /// <summary>Caps the time-out of an acknowledged broadcast at half of <c>hypertoken.ask-timeout</c>.</summary>
    public TimeSpan CapReachTimeout(TimeSpan wanted) => wanted < _askTimeout / 2 ? wanted : _askTimeout / 2;

    /// <summary>Queues a message for the peer's stream of broadcasts.</summary>
    public void Publish(Publication publication) => queue.Add(publication);

    /// <summary>Queues a message, once the validator has accepted it if it is the application's.</summary>
    public Task<TResult> PublishAsync<TResult>(Publication<TResult> publication)
    {
        if (InternalMessageTypes.IsForApplication(publication.Type, publication.ClientId))
            return Gate.IsOpen ? ValidateAndQueueAsync(publication) : PublishAfterJoinAsync(publication);

        queue.Add(publication);
        return publication.Task;
    }

    public PeerUnavailableException? RefusalIfExpelled() => lifeCycle.ExpulsionReason is { } reason
        ? new($"{reason} The message was not published, because no member would get it.")
        : null;

    public async Task<BroadcastReceipt> BroadcastAsync(
        string type, ReadOnlyMemory<byte> payload, IProgress<BroadcastProgress> progress, CancellationToken stop = default)
    {
        ArgumentNullException.ThrowIfNull(progress);
        stop.ThrowIfCancellationRequested();
        var reporter = new ProgressReporter(progress, createLog());
        var publishing = PublishAsync(new ReceiptedPublication(type, payload) { Progress = reporter });
        var receipt = await publishing.WaitAsync(stop).ConfigureAwait(false);

        // The transfer has no time-out, so it must fail when the peer stops.
        using var end = requester.Stopped.Register(() => reporter.Fail(requester.StoppedException()));
        await reporter.RunAsync(stop).ConfigureAwait(false);
        return receipt;
    }

    /// <summary>Holds broadcasts back, in order, until a task ends, but for half of <c>hypertoken.ask-timeout</c> at most.</summary>
    public async Task HoldBroadcastsAsync(Task until)
    {
        SetPaused(true);

        // The callers of the held broadcasts must get an answer within ask-timeout.
        await until.WaitAsync(_askTimeout / 2).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        SetPaused(false);

        // Wake the peer's actor, so that its protocols notice the change.
        void SetPaused(bool isPaused)
        {
            queue.SetPaused(isPaused);
            requester.Actor.Tell(PublishQueue.ItemsAvailable.Instance, ActorRefs.NoSender);
        }
    }

    /// <summary>Sends a message to one peer, optionally on behalf of a client of this peer's relay.</summary>
    public async Task<SendOutcome> SendAsync(PeerId target, string type, ReadOnlyMemory<byte> payload, string? clientId = null)
    {
        var request = new PeerRequests.Send(target, type, payload, clientId);
        try
        {
            // A large message has no overall time-out: only the links know how long its chunks take. Others wait their turn in the core.
            var sending = payload.Length > settings.Peer.Broadcast.MaxWholeBytes
                ? _largeSends.AskAsync<SendCompleted>(request, Timeout.InfiniteTimeSpan)
                : requester.AskAsync<SendCompleted>(request, settings.Peer.Calls.MaxWait + settings.Peer.RouteTimeout);
            return (await sending.ConfigureAwait(false)).Outcome;
        }
        catch (PeerBusyException refusal)
        {
            return ReportBusy(refusal);
        }
    }

    /// <summary>An outcome cannot name the setting, so the log does.</summary>
    public SendOutcome ReportBusy(PeerBusyException refusal)
    {
        limitLog.WarnOf(nameof(CallQueue), $"A direct message was not sent. {refusal.Message}");
        return SendOutcome.Busy;
    }

    private Task<TResult> PublishAfterJoinAsync<TResult>(Publication<TResult> publication) =>
        Gate.PassAsync(() => ValidateAndQueueAsync(publication)).Unwrap();

    private Task<TResult> ValidateAndQueueAsync<TResult>(Publication<TResult> publication)
    {
        if (RefusalIfExpelled() is { } refusal)
            publication.Fail(refusal);
        else if (validation is not null)
            validation.Submit(publication);
        else
            queue.Add(publication);

        return publication.Task;
    }
}
