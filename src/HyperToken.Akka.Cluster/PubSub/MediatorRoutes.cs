using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Event;
using HyperToken.TopicHosts;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Topics;
using HyperToken.Storage;
using HyperToken.Topics;

namespace HyperToken.Clustering.PubSub;

/// <summary>
/// Routes the mediator's messages to their receivers. As with Akka.NET's mediator, local delivery depends on neither a serializer nor
/// another node. Thread-safe.
/// </summary>
internal sealed class MediatorRoutes(HyperTokenTopics topics, DistributedPubSubSettings settings, IActorRef mediator)
{
    /// <summary>The maximum number of messages queued while the node joins. Further messages stay in the mediator's mailbox.</summary>
    private const int MaxQueuedWhileJoining = 16_384;

    private readonly ActorSystem _system = topics.Peer.Extension.System;

    /// <summary>Whether the node does not know the remote subscribers yet. Until it does, sends must not overlap.</summary>
    public bool IsJoining => topics.Handle.Queue.IsPaused || !topics.Peer.Sender.Gate.IsOpen;

    /// <summary>Whether the node is in no cluster, so that all subscribers are local.</summary>
    public bool IsOutsideCluster => Cluster.Get(_system).State.Members.IsEmpty;

    /// <summary>
    /// Sends an object, and reports a dead letter if that fails. The settings decide whether a lack of subscribers counts.
    /// </summary>
    public async Task SendAsync(MediatorCommand command) => ReportIfUndelivered(command, await TrySendAsync(command).ConfigureAwait(false));

    public Task<SendOutcome> TrySendAsync(MediatorCommand command) =>
        string.IsNullOrEmpty(command.Name) || command.Original.Message is null ? Task.FromResult(SendOutcome.NoSubscribers)
        : command.Route is TopicRoute.OneOfEachQueue or TopicRoute.AllOfEachQueue && RefuseGroups(command.Name) is not null
            ? Task.FromResult(SendOutcome.Failed)
        : topics.IsDurable(command.Route, command.Name) ? SendDurablyAsync(command)
        : IsJoining ? SendWhileJoiningAsync(command)
        : OutcomeOfAsync(command, RouteAsync(command, scope: null));

    /// <summary>Logs and returns why a topic cannot have the mediator's groups, or returns null if it can.</summary>
    public string? RefuseGroups(string topic)
    {
        if (!topics.IsDurable(TopicRoute.Topic, topic))
            return null;

        var reason = $"The mediator refuses groups on the durable topic '{topic}', because they get a message at most once. "
            + "Use a handler with a Group, and publish without sendOneMessageToEachGroup.";
        topics.Peer.Extension.LimitLog.WarnOf("mediator groups", reason);
        return reason;
    }

    public void ReportIfUndelivered(MediatorCommand command, SendOutcome outcome)
    {
        if (outcome == SendOutcome.Sent || (outcome == SendOutcome.NoSubscribers && !settings.SendToDeadLettersWhenNoSubscribers))
            return;

        var recipient = outcome == SendOutcome.NoSubscribers ? new NoSubscribers(mediator, command.Name) : mediator;
        _system.DeadLetters.Tell(new DeadLetter(command.Original, command.Sender, recipient), command.Sender);
    }

    /// <summary>Takes no short cut to local receivers, because they must not get what the topic refuses.</summary>
    private async Task<SendOutcome> SendDurablyAsync(MediatorCommand command)
    {
        try
        {
            var routing = topics.RouteAsync(command.Route, command.Name, command.Original.Message, SenderOf(command));
            return await routing.ConfigureAwait(false) > 0 ? SendOutcome.Sent : SendOutcome.NoSubscribers;
        }
        catch (PeerUnavailableException)
        {
            return SendOutcome.Stopped;
        }
        catch (Exception failure)
        {
            Warn(command, failure);
            return failure is PeerBusyException ? SendOutcome.Busy : SendOutcome.Failed;
        }
    }

    /// <summary>Delivers to local receivers now, and to remote receivers once they are known.</summary>
    private async Task<SendOutcome> SendWhileJoiningAsync(MediatorCommand command)
    {
        var scope = new RouteScope(IsThisNode: true);
        var publication = ForThisNode(command, scope);
        topics.Actor.Tell(publication, ActorRefs.NoSender);
        var localOutcome = await OutcomeOfAsync(command, publication.Task.WaitAsync(topics.Peer.Stopped)).ConfigureAwait(false);

        // AckPublisher retries a PublishWithAck, so do not queue it here.
        if (localOutcome != SendOutcome.Sent && command.Original is PublishWithAck)
            return localOutcome;

        // The outcome is final after a local delivery, or if the node may never join because it has no seed nodes, as in a test.
        var isOutcomeFinal = localOutcome == SendOutcome.Sent || (IsOutsideCluster && Cluster.Get(_system).Settings.SeedNodes.IsEmpty);
        var remoteSend = SendToOtherNodesAsync(command, scope with { IsThisNode = false }, isOutcomeFinal);
        if (topics.Handle.Queue is { IsPaused: true } queue && queue.Count + topics.Peer.Sender.Gate.WaitingCount >= MaxQueuedWhileJoining)
            await remoteSend.ConfigureAwait(false);

        // An outcome that is not final counts as sent here, because SendToOtherNodesAsync reports the real one later.
        return isOutcomeFinal ? localOutcome : SendOutcome.Sent;
    }

    private async Task SendToOtherNodesAsync(MediatorCommand command, RouteScope others, bool isOutcomeFinal)
    {
        var outcome = await OutcomeOfAsync(command, topics.Peer.Sender.Gate.PassAsync(Route).Unwrap()).ConfigureAwait(false);
        if (!isOutcomeFinal)
            ReportIfUndelivered(command, outcome);

        // A node without the declaration learns only as it joins that a topic is durable. Local receivers then get the object twice.
        Task<int> Route() => RouteAsync(command, topics.IsDurable(command.Route, command.Name) ? null : others);
    }

    private async Task<int> RouteAsync(MediatorCommand command, RouteScope? scope)
    {
        try
        {
            return await topics.RouteAsync(command.Route, command.Name, command.Original.Message, SenderOf(command), scope)
                .ConfigureAwait(false);
        }
        catch (Exception unsendable) when (unsendable is not (PeerBusyException or PeerUnavailableException or LogFileException))
        {
            var cause = $"A {command.Original.Message.GetType()} for '{command.Name}' cannot leave this node: {unsendable.Message}";
            var publication = ForThisNode(command, (scope ?? new RouteScope(IsThisNode: true)) with { LocalOnlyReason = cause });
            topics.Handle.Queue.Add(publication);
            return await publication.Task.ConfigureAwait(false);
        }
    }

    private async Task<SendOutcome> OutcomeOfAsync(MediatorCommand command, Task<int> routing)
    {
        try
        {
            return await routing.ConfigureAwait(false) > 0 ? SendOutcome.Sent : SendOutcome.NoSubscribers;
        }
        catch (Exception failure) when (failure is PeerUnavailableException or OperationCanceledException)
        {
            return SendOutcome.Stopped;
        }
        catch (Exception failure) when (failure is PeerBusyException or LogFileException)
        {
            Warn(command, failure);

            // A LogFileException means that the object was sent, but not saved.
            return failure is PeerBusyException ? SendOutcome.Busy : SendOutcome.Sent;
        }
    }

    /// <summary>
    /// Creates a publication for local receivers. Its payload has no content, because they read only the topic and the id from it.
    /// </summary>
    private RoutedPublication ForThisNode(MediatorCommand command, RouteScope scope)
    {
        var payload = topics.Handle.Writer.Write(command.Name, Array.Empty<byte>(), sender: null, isSelective: true);
        var own = new OwnObject(command.Name, new ReadObject(command.Original.Message, SenderOf(command)), payload);
        return new RoutedPublication(command.Route, own) { Scope = scope };
    }

    private void Warn(MediatorCommand command, Exception failure) =>
        topics.Peer.Extension.LimitLog.WarnOf($"mediator {failure.GetType()}", $"An object for '{command.Name}': {failure.Message}");

    private IActorRef? SenderOf(MediatorCommand command) => command.Sender.Equals(_system.DeadLetters) ? null : command.Sender;
}

/// <summary>A request to the mediator to deliver an application's object, such as a <c>Publish</c> or a <c>Send</c>.</summary>
/// <param name="Original">The message.</param>
/// <param name="Route">Selects the receivers.</param>
/// <param name="Name">The topic or the path.</param>
/// <param name="Sender">The sender of the message.</param>
internal sealed record MediatorCommand(IWrappedMessage Original, TopicRoute Route, string Name, IActorRef Sender);

internal enum SendOutcome
{
    Sent,
    NoSubscribers,
    Busy,
    Stopped,

    /// <summary>A durable topic has not accepted the object, and another attempt would fail too or cause a duplicate.</summary>
    Failed,
}
