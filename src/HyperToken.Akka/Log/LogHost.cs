using Akka.Actor;
using Akka.Event;
using HyperToken.Components;
using HyperToken.Handlers;
using HyperToken.LifeCycle;
using HyperToken.Links;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Peers;
using HyperToken.Publishing;

namespace HyperToken.Log;

/// <summary>
/// Owns a peer's <see cref="LogComponent"/> and its file, and passes the messages of named subscriptions to their subscribers.
/// </summary>
internal sealed class LogHost : ComponentHost
{
    private readonly TimeSpan _askTimeout;
    private readonly ILogStore? _store;
    private readonly TaskCompletionSource _closed;
    private readonly LogComponent _log;
    private readonly DurableCalls _calls;
    private readonly PeerLifeCycle _lifeCycle;
    private readonly IReadOnlyList<DurableDeclaration> _durableTopics;

    /// <summary>Whether a named subscription's cursor can outlast the process. If not, its subscriber has been warned already.</summary>
    private readonly bool _keepsCursors;
    private readonly HashSet<string> _dialling = [];
    private readonly Dictionary<PeerId, ILink?> _links = [];
    private bool _hasCallsToTake;

    /// <param name="extension">The actor system's HyperToken extension.</param>
    /// <param name="askTimeout">The time-out for requests to the peer.</param>
    /// <param name="store">The file, or null.</param>
    /// <param name="calls">The publish calls for durable topics.</param>
    /// <param name="lifeCycle">Gets what the log holds.</param>
    /// <param name="closed">Completed when the file is released.</param>
    /// <param name="contextOf">Creates the log's context for a given output.</param>
    public LogHost(
        HyperTokenExtension extension, TimeSpan askTimeout, ILogStore? store, DurableCalls calls, PeerLifeCycle lifeCycle,
        TaskCompletionSource closed, Func<INodeOutput, LogContext> contextOf)
        : base(extension, "log")
    {
        (_askTimeout, _store, _closed) = (askTimeout, store, closed);
        var context = contextOf(this);
        (_calls, _durableTopics) = (calls, context.Settings.DurableTopics);
        (_log, _keepsCursors) = (new LogComponent(context, store), store is not null || context.IsClusterMember);
        _lifeCycle = lifeCycle;
        lifeCycle.Update(_log.Measure());

        // A log with a file has a thread of its own, so it would commit each message alone. With fsync, messages gather during the flush.
        YieldsToThreadPool = store is not null && !context.Settings.Sync;
    }

    public override Instant NextDeadline => _hasCallsToTake ? Instant.Zero : base.NextDeadline;

    protected override INodeComponent Component => _log;

    /// <inheritdoc cref="LogComponent.ReadOwnRecent"/>
    public IReadOnlyCollection<LogEntry> ReadOwnRecent() => _log.ReadOwnRecent();

    public override void OnStarted(IActorContext actor)
    {
        base.OnStarted(actor);
        _hasCallsToTake = !_calls.Queue.RegisterWakeUpIfEmpty(actor.Self);
    }

    public override void Handle(NodeSignal signal, Instant now)
    {
        if (signal is NeighbourLinked linked)
            _links[linked.Contact.Id] = linked.Link.Target as ILink;
        else if (signal is NeighbourUnlinked unlinked)
            _links.Remove(unlinked.Id);

        base.Handle(signal, now);
    }

    public override void Advance(Instant now)
    {
        // Counting first ends the loop even if callers outpace it.
        for (var left = _calls.Queue.Count; left > 0 && _calls.TryTake(out var request); left--)
            _log.Handle(request, now);

        try
        {
            base.Advance(now);
        }
        finally
        {
            // The topics get the accepted objects first, so that a caller's next request cannot overtake them.
            Outbox.Flush();
            _calls.Complete();
            _hasCallsToTake = !_calls.Queue.RegisterWakeUpIfEmpty(Actor.Self);
        }
    }

    public override bool TryReceive(object message, IActorRef sender, Instant now)
    {
        if (message is Dialled dialled)
            OnDialled(dialled, now);

        _hasCallsToTake |= message is PublishQueue.ItemsAvailable;
        return message is Dialled or PublishQueue.ItemsAvailable;
    }

    public override void Signal(NodeSignal signal)
    {
        switch (signal)
        {
            case SubscriberSignal { Subscriber.Target: NamedSubscriber subscriber } forSubscriber:
                subscriber.Handle(forSubscriber, Actor.Self);
                break;
            case SendLogFrame send when TrySend(_links.GetValueOrDefault(send.To), send.Frame):
                break;
            case DurablePublishEnded ended:
                _calls.OnEnded(ended);
                break;
            case HoldingsChanged changed:
                _lifeCycle.Update(changed.Holdings);
                break;
            case CursorResolved resolved:
                LogStartingPoint(resolved);
                break;
            case ConnectToMember connect:
                Dial(connect.Node);
                break;
            case FindDirectory find:
                // Finds the peers that keep the list of log files. Ask fails only if the peer has crashed or stopped, and the log retries.
                _ = Peer.Ask<LookupCompleted>(new PeerRequests.FindNode(find.Target), _askTimeout).PipeTo(
                    Actor.Self,
                    success: found => new ExternalSignal(new DirectoryFound(found.Result.Closest)),
                    failure: _ => new ExternalSignal(new DirectoryFound([])));
                break;
            default:
                base.Signal(signal);
                break;
        }
    }

    public override void Close()
    {
        try
        {
            _lifeCycle.End(_log.Close());
        }
        finally
        {
            _calls.Close();
            ReleaseFile();
        }
    }

    public void ReleaseFile()
    {
        _store?.Dispose();
        _closed.TrySetResult();
    }

    protected override NodeSignal Report() => new LogReported(_log.Report());

    private void LogStartingPoint(CursorResolved resolved)
    {
        var (log, key) = (Logging.GetLogger(Extension.System, this), resolved.Key);
        var subject = key.IsGroup ? $"This node dispatches {key}, which" : $"Subscription {key}";

        // A durable topic keeps its cursors with its messages, and a new subscription starts at its beginning.
        var isDurable = _durableTopics.Any(topic => topic.Covers(key.DisplayTopic));
        if (resolved.Origin == SubscriptionOrigin.NewOrLost && (_keepsCursors || key.IsGroup) && !isDurable)
        {
            log.Warning(
                "{Subject} has no earlier cursor, and begins anew. That is normal at its first start. Otherwise its cursor is lost, " +
                "as when all nodes without a file stop at once, and it misses the messages since then unless a node with a copy returns",
                subject);
            return;
        }

        log.Info("{Subject} {Outcome}", subject, resolved.Origin switch
        {
            SubscriptionOrigin.Cursor => "resumes from its cursor",
            SubscriptionOrigin.Rewound => "resumes from the time to which an operator has rewound it",
            SubscriptionOrigin.LateCursor => "has found its earlier cursor, and replays the messages that it has skipped",
            _ => "has no earlier cursor, and begins anew",
        });
    }

    private void Dial(string node)
    {
        if (!_dialling.Add(node))
            return;

        _ = Peer.Ask<Contact>(new TransportActor.Introduce(node), _askTimeout).PipeTo(
            Actor.Self,
            success: contact => new Dialled(node, contact, Failure: null),
            failure: cause => new Dialled(node, Contact: null, cause));
    }

    private void OnDialled(Dialled dialled, Instant now)
    {
        _dialling.Remove(dialled.Node);
        if (dialled.Contact is { } contact)
            Signal(new Connect(contact));
        else if (dialled.Failure?.GetBaseException() is DialException { IsMemberWithoutPeer: true })
            _log.Handle(new MemberHasNoPeer(dialled.Node), now);
        else
            Logging.GetLogger(Extension.System, this).Debug(
                "The log cannot reach the member {Node}: {Cause}", dialled.Node, dialled.Failure?.Message);
    }

    private sealed record Dialled(string Node, Contact? Contact, Exception? Failure)
        : IDeadLetterSuppression, INoSerializationVerificationNeeded;
}
