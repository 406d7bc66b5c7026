using Akka.Actor;
using HyperToken.Configuration;
using HyperToken.LifeCycle;
using HyperToken.Messaging;
using HyperToken.Messaging.Log;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Runtime;
using HyperToken.Storage;

namespace HyperToken.TopicHosts;

/// <summary>
/// Opens a peer's log file and starts the log's actor, which owns the file from then on. Any thread may read its properties.
/// </summary>
internal sealed class LogHandle(
    PeerRuntime runtime, Contact self, KeyPair? keys, HyperTokenSettings settings, ICluster? cluster, PeerLifeCycle lifeCycle)
{
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly DiskWatch? _disk = settings.Log.Path is { } path ? new DiskWatch(DiskState.Log, path) : null;
    private LogHost? _unstartedHost;
    private volatile bool _isStarted;

    public ICluster? Cluster => cluster;

    /// <summary>The settings of the log, with the effective node name.</summary>
    public LogSettings Settings { get; } =
        settings.Log.NodeName.Length == 0 && cluster is not null ? settings.Log with { NodeName = cluster.Self } : settings.Log;

    public bool HasFile => Settings.Path is not null;

    /// <summary>A sentence that names the log file while its disk hangs, otherwise null.</summary>
    public string? DiskHang => _disk?.StateAt(runtime.Clock.Now) is { Hangs: true } disk ? disk.Fault : null;

    public bool HasDurableTopics => Settings.DurableTopics.Count > 0;

    public DurableCalls DurableCalls { get; } = new(settings.Publish);

    public bool IsStarted => _isStarted;

    /// <summary>Completes when the log has stopped and has released its file.</summary>
    public Task Closed => IsStarted ? _closed.Task : Task.CompletedTask;

    /// <summary>Describes the node of a peer that starts now.</summary>
    public NodeSetup CreateSetup() => new(self, settings.Peer, Settings)
    {
        ClusterAddress = cluster?.Self ?? "",
        Publish = settings.Publish,
        SelectiveTopics = settings.SelectiveTopics,
        MaxLinks = settings.MaxLinks,
        IsPrivateNetwork = TopicsHandle.IsPrivateNetwork(self, settings),
        StartedAt = runtime.Clock.Now,
        ClockOffset = runtime.Clock.TimeOrigin - DateTimeOffset.UnixEpoch,
        Disk = _disk,
        Signer = keys is null ? null : new MessageSigner(keys),
    };

    /// <summary>Opens and reads the file, before the peer starts. This blocks.</summary>
    /// <exception cref="LogFileException">The file cannot be used.</exception>
    public void OpenFile(MessagingNode node)
    {
        var store = LogFiles.Open(Settings, (kind, text) => runtime.LimitLog.WarnOf($"log file {kind}", text));
        try
        {
            _unstartedHost = NewHost(node, store);
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }

    /// <summary>Queues a call for a durable topic. If only other nodes declare it, the log may have yet to start.</summary>
    public Task<int> PublishAsync(DurablePublication publication, MessagingNode node)
    {
        DurableCalls.Queue.Add(publication);
        if (!IsStarted)
            node.TellPeer(static peer => peer.StartLog());

        return publication.Task;
    }

    /// <summary>Releases the file of a peer that could not start.</summary>
    public void CloseFile() => Interlocked.Exchange(ref _unstartedHost, null)?.ReleaseFile();

    /// <summary>Starts the actor. The peer's actor calls this once.</summary>
    public IActorRef Start(MessagingNode node, IActorRef peer)
    {
        var host = Interlocked.Exchange(ref _unstartedHost, null) ?? NewHost(node, store: null);
        var dispatcher = HasFile ? FileDispatcher.RegisterWith(runtime.System) : HyperTokenSettings.Dispatcher;
        var actor = ComponentActor.Start(host, peer, runtime.System, $"log-{self.Id.ShortId}", dispatcher);
        if (_disk is not null)
        {
            lifeCycle.Watch(_disk);
            DurableCalls.Watch(_disk, runtime.Clock);
        }

        _isStarted = true;
        return actor;
    }

    private LogHost NewHost(MessagingNode node, ILogStore? store) =>
        new(runtime, node, settings.AskTimeout, store, DurableCalls, lifeCycle, _closed);
}
