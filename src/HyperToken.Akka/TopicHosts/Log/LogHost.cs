using Akka.Actor;
using Akka.Event;
using HyperToken.FanOut;
using HyperToken.LifeCycle;
using HyperToken.Messaging;
using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;
using HyperToken.Runtime;
using HyperToken.Transport;

namespace HyperToken.TopicHosts;

/// <summary>Runs a node's <see cref="LogComponent"/>, owns its file, and feeds it the publish calls for durable topics.</summary>
internal sealed class LogHost : ComponentHost, ILogHost
{
    private readonly MessagingNode _node;
    private readonly TimeSpan _askTimeout;
    private readonly ILogStore? _store;
    private readonly TaskCompletionSource _closed;
    private readonly LogComponent _log;
    private readonly DurableCalls _calls;
    private readonly PeerLifeCycle _lifeCycle;

    private readonly HashSet<string> _dialling = [];
    private bool _hasCallsToTake;

    /// <param name="runtime">Has the clock and the log of limits.</param>
    /// <param name="node">The node whose log it runs.</param>
    /// <param name="askTimeout">The time-out for requests to the peer.</param>
    /// <param name="store">The file, or null.</param>
    /// <param name="calls">The publish calls for durable topics.</param>
    /// <param name="lifeCycle">Gets what the log holds.</param>
    /// <param name="closed">Completed when the file is released.</param>
    public LogHost(
        PeerRuntime runtime, MessagingNode node, TimeSpan askTimeout, ILogStore? store, DurableCalls calls,
        PeerLifeCycle lifeCycle, TaskCompletionSource closed)
        : base(runtime, "log")
    {
        _node = node;
        _askTimeout = askTimeout;
        _store = store;
        _calls = calls;
        _lifeCycle = lifeCycle;
        _closed = closed;
        _log = node.CreateLog(this, store, store?.Durable ?? new DurableMemory(), Clock.Now);
        lifeCycle.Update(_log.Measure());

        // A log with a file has a thread of its own, so it would commit each message alone. With fsync, messages gather during the flush.
        YieldsToThreadPool = store is not null && !node.Setup.Log.Sync;
    }

    public override Instant NextDeadline => _hasCallsToTake ? Instant.Zero : base.NextDeadline;

    protected override INodeComponent Component => _log;

    public override void OnStarted(IActorContext actor)
    {
        base.OnStarted(actor);
        _hasCallsToTake = !_calls.Queue.RegisterWakeUpIfEmpty(actor.Self);
    }

    public override void Advance(Instant now)
    {
        _log.BeginInput(now);

        // Counting first ends the loop even if callers outpace it.
        for (var left = _calls.Queue.Count; left > 0 && _calls.TryTake(out var call); left--)
            _log.Publish(call);

        try
        {
            base.Advance(now);
        }
        finally
        {
            // The topics get the accepted objects first, so that a caller's next request cannot overtake them.
            Flush();
            _calls.Complete();

            // A call of an outside peer ends with an answer to that peer.
            Flush();
            _hasCallsToTake = !_calls.Queue.RegisterWakeUpIfEmpty(Actor.Self);
        }
    }

    public override bool TryReceive(object message, IActorRef sender, Instant now)
    {
        switch (message)
        {
            case Calls<LogComponent> calls:
                calls.RunOn(_log, now);
                return true;
            case PublishQueue.ItemsAvailable:
                _hasCallsToTake = true;
                return true;
            case Dialled dialled:
                OnDialled(dialled);
                return true;
            default:
                return false;
        }
    }

    public void OnPublishEnded(IDurableCall call, DurableOutcome outcome, string reason) => _calls.OnEnded(call, outcome, reason);

    public void OnHoldingsChanged(IReadOnlyList<Holding> holdings) => _lifeCycle.Update(holdings);

    /// <summary>The request fails only if the peer has crashed or stopped, and the log retries.</summary>
    public void FindDirectory(PeerId target) => _ = Peer.Ask<LookupCompleted>(new PeerRequests.FindNode(target), _askTimeout).PipeTo(
        Actor.Self,
        success: found => new Calls<LogComponent>([log => log.OnDirectoryFound(found.Result.Closest)]),
        failure: _ => new Calls<LogComponent>([log => log.OnDirectoryFound([])]));

    public void ConnectToMember(string node)
    {
        if (!_dialling.Add(node))
            return;

        _ = Peer.Ask<Contact>(new TransportActor.Introduce(node), _askTimeout).PipeTo(
            Actor.Self,
            success: contact => new Dialled(node, contact, Failure: null),
            failure: cause => new Dialled(node, Contact: null, cause));
    }

    public void OnCursorResolved(SubscriptionKey key, SubscriptionOrigin origin)
    {
        var log = Logging.GetLogger(Runtime.System, this);
        var subject = key.IsGroup ? $"This node dispatches {key}, which" : $"Subscription {key}";

        // A durable topic keeps its cursors with its messages, and a new subscription starts at its beginning.
        var isDurable = _node.Setup.Log.DurableTopics.Any(topic => topic.Covers(key.DisplayTopic));

        // Where a named subscription's cursor cannot outlast the process, its subscriber has been warned already.
        var keepsCursors = _store is not null || _node.Setup.ClusterAddress.Length > 0;
        if (origin == SubscriptionOrigin.NewOrLost && (keepsCursors || key.IsGroup) && !isDurable)
        {
            log.Warning(
                "{Subject} has no earlier cursor, and begins anew. That is normal at its first start. Otherwise its cursor is lost, " +
                "as when all nodes without a file stop at once, and it misses the messages since then unless a node with a copy returns",
                subject);
            return;
        }

        log.Info("{Subject} {Outcome}", subject, origin switch
        {
            SubscriptionOrigin.Cursor => "resumes from its cursor",
            SubscriptionOrigin.Rewound => "resumes from the time to which an operator has rewound it",
            SubscriptionOrigin.LateCursor => "has found its earlier cursor, and replays the messages that it has skipped",
            _ => "has no earlier cursor, and begins anew",
        });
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

    protected override void Report()
    {
        _lifeCycle.NoteRunning();
        var report = _log.Report();
        _node.TellPeer(peer => peer.LogReport = report);
    }

    private void OnDialled(Dialled dialled)
    {
        _dialling.Remove(dialled.Node);
        if (dialled.Contact is { } contact)
            _node.TellPeer(peer => peer.Host.Connect(contact));
        else if (dialled.Failure?.GetBaseException() is DialException { IsMemberWithoutPeer: true })
            _node.TellLog(log => log.OnMemberHasNoPeer(dialled.Node));
        else
            Logging.GetLogger(Runtime.System, this).Debug(
                "The log cannot reach the member {Node}: {Cause}", dialled.Node, dialled.Failure?.Message);
    }

    private sealed record Dialled(string Node, Contact? Contact, Exception? Failure)
        : IDeadLetterSuppression, INoSerializationVerificationNeeded;
}
