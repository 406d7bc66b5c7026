using Akka.Actor;
using Akka.Event;
using HyperToken.Configuration;
using HyperToken.Links;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;
using HyperToken.Publishing;
using HyperToken.Storage;

namespace HyperToken.Log;

/// <summary>Owns a peer's <see cref="LogComponent"/> and its file over crashes of the actors, and does for it what needs I/O.</summary>
internal sealed class LogHost : ILogOutput
{
    /// <summary>A commit blocks until the disk has it, so a log with a file gets a thread of its own.</summary>
    private const string FileDispatcher = "akka.io.pinned-dispatcher";

    private static long _started;

    private readonly HyperTokenExtension _extension;
    private readonly HyperTokenSettings _settings;
    private readonly HashSet<string> _dialling = [];
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private LogComponent? _component;
    private ILogStore? _store;
    private IReadOnlyCollection<LogEntry> _ownRecent = [];
    private int _isWoken;

    public LogHost(HyperTokenExtension extension, Contact self, HyperTokenSettings settings, ICluster? cluster, bool isPrivate)
    {
        (_extension, _settings, Cluster) = (extension, settings, cluster);
        Offset = extension.Clock.Origin - DateTimeOffset.UnixEpoch;
        var named = settings.Log.NodeName.Length == 0 && cluster is not null ? settings.Log with { NodeName = cluster.Self } : settings.Log;
        Context = new LogContext(self, IsMember: cluster is not null, named, settings.Peer, this) { Now = Now, StartedAt = Now, IsPrivate = isPrivate };
        Backlog = new LogBacklog(() => Peer.Tell(PublishQueue.Filled.Instance, ActorRefs.NoSender));
    }

    public LogContext Context { get; }

    /// <summary>For the log's actor alone once that runs.</summary>
    public LogComponent Component => _component ??= new LogComponent(Context, _store);

    public ICluster? Cluster { get; }

    public LogBacklog Backlog { get; }

    public bool HasFile => _store is not null;

    public IActorRef Peer { get; set; } = ActorRefs.Nobody;

    /// <summary>The log's actor, or nobody until it is needed.</summary>
    public IActorRef Actor { get; private set; } = ActorRefs.Nobody;

    /// <summary>The state of the log a moment ago.</summary>
    public LogReport Report { get; set; } = LogReport.Idle;

    /// <summary>How far the log's clock is ahead of the peer's. It is fixed, so that the log's time never jumps.</summary>
    public TimeSpan Offset { get; }

    public Instant PeerNow => _extension.Clock.Now;

    public Instant Now => PeerNow + Offset;

    /// <summary>Ends when the log has stopped and has released its file.</summary>
    public Task Closed => Actor.IsNobody() ? Task.CompletedTask : _closed.Task;

    /// <summary>Opens and reads the file, before the peer starts. This blocks.</summary>
    /// <exception cref="LogFileException">The file cannot be used.</exception>
    public void OpenFile()
    {
        _store = LogFiles.Open(Context.Settings, message => Warn(nameof(OpenFile), message));
        Context.Now = Now;
        _ownRecent = Component.ReadOwnRecent();
    }

    /// <inheritdoc cref="LogComponent.ReadOwnRecent"/>
    public IReadOnlyCollection<LogEntry> TakeOwnRecent() => Interlocked.Exchange(ref _ownRecent, []);

    /// <summary>Starts a system actor: those stop after the peer when the actor system ends, so the last batch is written.</summary>
    public void StartActor()
    {
        var props = Props.Create<LogActor>(this).WithDeploy(Deploy.Local).WithDispatcher(HasFile ? FileDispatcher : HyperTokenSettings.Dispatcher);
        Actor = ((ExtendedActorSystem)_extension.System).SystemActorOf(props, $"hypertoken-log-{Context.Self.Id.ShortId}-{Interlocked.Increment(ref _started)}");
        Wake();
    }

    /// <summary>Has the log advance after the messages that are in its mailbox, so that they share one commit. Any thread may call it.</summary>
    public void Wake()
    {
        if (!Actor.IsNobody() && Interlocked.Exchange(ref _isWoken, 1) == 0)
            Actor.Tell(LogActor.Woken.Instance, ActorRefs.NoSender);
    }

    public void OnWoken() => Interlocked.Exchange(ref _isWoken, 0);

    public void OnDialled(LogActor.Dialled dialled)
    {
        _dialling.Remove(dialled.Node);
        if (dialled.Contact is { } contact)
            Connect(contact);
        else if (dialled.Failure?.GetBaseException() is DialException { IsVacant: true })
            Component.Partners.OnVacant(dialled.Node);
        else
            Logging.GetLogger(_extension.System, this).Debug("The log cannot reach the member {Node}: {Cause}", dialled.Node, dialled.Failure?.Message);
    }

    public void Close()
    {
        _store?.Dispose();
        _closed.TrySetResult();
    }

    public void Send(Contact to, LogFrame frame)
    {
        if ((frame.Message.KeepCursor ?? frame.Message.Kept?.Cursor)?.CalculateSize() > _settings.Peer.Broadcast.MaxFramePayloadBytes)
            _extension.Limits.Warn("hypertoken.max-frame", "a cursor is too long to be sent to other members");
        else
            Peer.Tell(new LogActor.SendFrame(to.Id, frame), ActorRefs.NoSender);
    }

    public void Connect(Contact to) => Peer.Tell(new SignalMessage(new LinkWanted(to)), ActorRefs.NoSender);

    public void ConnectToMember(string node)
    {
        if (!_dialling.Add(node))
            return;

        _ = Peer.Ask<Contact>(new TransportActor.Introduce(node), _settings.AskTimeout)
            .PipeTo(Actor, success: contact => new LogActor.Dialled(node, contact, Failure: null), failure: cause => new LogActor.Dialled(node, Contact: null, cause));
    }

    /// <summary>It fails only with a peer that has crashed or stopped. The next lookup follows by itself.</summary>
    public void LookUp(PeerId target) => _ = Peer.Ask<LookupCompleted>(new PeerRequests.FindNode(target), _settings.AskTimeout)
        .PipeTo(Actor, success: found => new LogActor.LookedUp(found.Result.Closest), failure: _ => new LogActor.LookedUp([]));

    public void Warn(string subject, string message) => _extension.Limits.WarnOf($"log {subject}", message);
}
