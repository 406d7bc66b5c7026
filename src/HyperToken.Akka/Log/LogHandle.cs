using Akka.Actor;
using HyperToken.Components;
using HyperToken.Configuration;
using HyperToken.Handlers;
using HyperToken.LifeCycle;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Parts;
using HyperToken.Messaging.Topics;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Topics;
using HyperToken.Storage;
using HyperToken.Topics;

namespace HyperToken.Log;

/// <summary>
/// Opens a peer's log file and starts the log's actor, which owns the file from then on. Any thread may read its properties.
/// </summary>
internal sealed class LogHandle(
    HyperTokenExtension extension, Contact self, KeyPair? keys, HyperTokenSettings settings, ICluster? cluster, PeerLifeCycle lifeCycle)
{
    /// <summary>A commit blocks until the data is on disk, so a log with a file gets a thread of its own.</summary>
    private const string FileDispatcher = "akka.io.pinned-dispatcher";

    private readonly Overlay.Instant _startedAt = extension.Clock.Now;
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private LogHost? _unstartedHost;
    private IReadOnlyCollection<LogEntry> _ownRecent = [];
    private volatile bool _isStarted;

    public ICluster? Cluster => cluster;

    /// <summary>The settings of the log, with the effective node name.</summary>
    public LogSettings Settings { get; } =
        settings.Log.NodeName.Length == 0 && cluster is not null ? settings.Log with { NodeName = cluster.Self } : settings.Log;

    public bool HasFile => Settings.Path is not null;

    public bool HasDurableTopics => Settings.DurableTopics.Count > 0;

    public DurableCalls DurableCalls { get; } = new(settings.Publish);

    /// <inheritdoc cref="LogContext.ClockOffset"/>
    public TimeSpan ClockOffset { get; } = extension.Clock.TimeOrigin - DateTimeOffset.UnixEpoch;

    public bool IsStarted => _isStarted;

    /// <summary>Completes when the log has stopped and has released its file.</summary>
    public Task Closed => IsStarted ? _closed.Task : Task.CompletedTask;

    /// <summary>Opens and reads the file, before the peer starts. This blocks.</summary>
    /// <exception cref="LogFileException">The file cannot be used.</exception>
    public void OpenFile()
    {
        var store = LogFiles.Open(Settings, (kind, text) => extension.LimitLog.WarnOf($"log file {kind}", text));
        try
        {
            _unstartedHost = NewHost(store);
            _ownRecent = _unstartedHost.ReadOwnRecent();
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }

    /// <summary>Releases the file of a peer that could not start.</summary>
    public void CloseFile() => Interlocked.Exchange(ref _unstartedHost, null)?.ReleaseFile();

    /// <inheritdoc cref="LogComponent.ReadOwnRecent"/>
    public IReadOnlyCollection<LogEntry> TakeOwnRecent() => Interlocked.Exchange(ref _ownRecent, []);

    /// <summary>Starts the actor. The peer's actor calls this once.</summary>
    /// <param name="peer">The peer's actor.</param>
    /// <param name="topics">The topics' actor, if it runs. The log may have a signal for it in its very first turn.</param>
    public IActorRef Start(IActorRef peer, IActorRef? topics)
    {
        var host = Interlocked.Exchange(ref _unstartedHost, null) ?? NewHost(store: null);
        host.Outbox.AddPart(NodePart.Peer, peer);
        if (topics is not null)
            host.Outbox.AddPart(NodePart.Topics, topics);

        var actor = ComponentActor.Start(
            host, extension.System, $"log-{self.Id.ShortId}", HasFile ? FileDispatcher : HyperTokenSettings.Dispatcher);
        _isStarted = true;
        return actor;
    }

    private LogHost NewHost(ILogStore? store) => new(extension, settings.AskTimeout, store, DurableCalls, lifeCycle, _closed, output =>
        new LogContext(self, ClusterAddress: cluster?.Self ?? "", Settings, settings.Peer, output)
        {
            ClockOffset = ClockOffset,
            Now = extension.Clock.Now + ClockOffset,
            StartedAt = _startedAt + ClockOffset,
            IsPrivateNetwork = TopicsHandle.IsPrivateNetwork(self, settings),
            Publish = settings.Publish,
            IsCancelled = static caller => caller.Target is DurablePublication { Cancellation.IsCancellationRequested: true },
            HasResult = static caller => caller.Target is DurablePublication { Task.IsCompleted: true },
            KeyOf = static (subscriber, broadcast) => (subscriber.Target, TopicMessage.TryRead(broadcast)) switch
            {
                (GroupMember member, { } message) => member.KeyOf(message),
                (NamedSubscriber named, { } message) => named.KeyOf(message),
                _ => null,
            },
            Signer = keys is null ? null : new MessageSigner(keys),
        });
}
