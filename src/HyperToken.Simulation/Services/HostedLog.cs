using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Wire;

namespace HyperToken.Simulation.Services;

/// <summary>
/// Runs a log beside a peer, as the actors of a live peer do. It starts when it is first needed. Its inputs wait in a mailbox for a
/// moment, so a crash can come between a broadcast and its commit.
/// </summary>
internal sealed class HostedLog(Service service, NodeLife life, MessageMemory memory) : ILogOutput
{
    private static readonly TimeSpan MailboxDelay = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan DiskLimit = TimeSpan.FromSeconds(30);

    /// <summary>The time that a node needs to become a member of its cluster.</summary>
    private static readonly TimeSpan JoinTime = TimeSpan.FromMilliseconds(500);

    private readonly Queue<Action<LogComponent>> _mailbox = [];
    private Running? _running;
    private string[]? _members;
    private Action? _onStopped;

    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>The time by the node's calendar.</summary>
    public Instant Now => service.Now + Node.ClockOffset;

    /// <summary>The number of calls to <see cref="Advance"/>.</summary>
    public int Turns { get; private set; }

    /// <summary>The time at which an orderly stop began, or never.</summary>
    public Instant StoppedAt { get; private set; } = Instant.Never;

    public HashSet<string> Warnings { get; } = [];

    private ServiceNode Node => life.Node;

    public LogReport Report() => Start().Log.Report();

    public void OpenFile()
    {
        var (_, log, feed) = Start();
        feed.Restore(log.ReadOwnRecent(), service.Now);
    }

    /// <summary>Puts an input into the mailbox. Call it within <see cref="NodeLife.Do"/>.</summary>
    public void Post(Action<LogComponent> input)
    {
        Start();
        _mailbox.Enqueue(input);
        Wake();
    }

    public void Wake() => NextDeadline = Instant.Min(NextDeadline, service.Now + MailboxDelay);

    /// <summary>Passes on the broadcasts of the peer's last turn.</summary>
    public void Flush()
    {
        if (_running?.Feed.Take() is { } news && news != LogNews.None)
            Post(log => log.OnNews(news));
    }

    public void AwaitDisk(Publication message, int copies) => Post(log => log.Copies.Add(new PublisherWait(message, copies, Now + DiskLimit)));

    /// <summary>Ends the subscriptions in order, closes the log and calls back.</summary>
    public void Stop(Action onStopped) => life.Do(() => Post(log =>
    {
        (_onStopped, StoppedAt) = (onStopped, Instant.Min(StoppedAt, service.Now));
        foreach (var subscription in log.Subscriptions)
            subscription.Stop();
    }));

    public void OnLinkOpened(NodeLife other)
    {
        if (_running is not null)
            Post(log => log.Partners.OnLinkOpened(other.Contact, Node.IsMember && other.Node.IsMember ? other.Node.Address : null, other.Node.KnowsLog));
    }

    public void OnLinkClosed(NodeLife other)
    {
        if (_running is not null)
            Post(log => log.Partners.OnLinkClosed(other.Contact.Id));
    }

    public void OnFrame(NodeLife from, LogFrame frame) => Post(log =>
    {
        log.OnFrame(from.Contact.Id, frame);
        if (frame.Message.KeepCursor is { } cursor && cursor.Name.Node == from.Node.Name)
            from.Node.Subscriber?.OnCursorKept(from, cursor.Version, life);
    });

    public void Advance()
    {
        var (context, log, _) = Start();
        context.Now = Now;
        while (_mailbox.TryDequeue(out var input))
            input(log);
        if (Node.IsMember && service.Now >= life.StartedAt + JoinTime)
            LookAtCluster(log);

        log.Advance();
        (NextDeadline, Turns) = (log.NextDeadline + -Node.ClockOffset, Turns + 1);
        if (_onStopped is null || log.Subscriptions.Count > 0)
            return;

        log.Close(new OperationCanceledException("The node has stopped."));
        _onStopped();
    }

    public void Send(Contact to, LogFrame frame)
    {
        if (Node.Lie is { } lie)
        {
            frame = new LogFrame(frame.Message.Clone());
            lie(frame.Message);
        }

        if (service.Lives[to.Id] is { Node.KnowsLog: true } other && life.Links.Contains(other))
            life.Send(to, frame);
    }

    public void Connect(Contact to) => life.DoAfter(Node.Latency, () => life.TryLink(service.Lives[to.Id]));

    public void ConnectToMember(string node) => Connect(service.Nodes.First(each => each.Address == node).Life.Contact);

    public void LookUp(PeerId target) => life.DoAfter(TimeSpan.Zero, () => life.Peer.FindNode(target, service.Now));

    public void Warn(string subject, string message) => Warnings.Add(message);

    private void LookAtCluster(LogComponent log)
    {
        var members = service.Nodes.Where(node => node != Node && node.IsListed).Select(node => node.Address);
        if (_members?.SequenceEqual(members) != true)
            log.Partners.OnMembers(_members = [.. members]);
    }

    private Running Start()
    {
        if (_running is not null)
            return _running;

        var context = new LogContext(life.Contact, Node.IsMember, service.Log with { NodeName = Node.Name }, service.Peer, this)
        {
            Now = Now,
            StartedAt = life.StartedAt + Node.ClockOffset,
        };
        _running = new Running(context, new LogComponent(context, Node.Store), new LogFeed(memory, service.Now, Node.ClockOffset));
        foreach (var other in life.Links)
            OnLinkOpened(other);

        Flush();
        Wake();
        return _running;
    }

    private sealed record Running(LogContext Context, LogComponent Log, LogFeed Feed);

    private sealed record PublisherWait(Publication Message, int Copies, Instant Deadline) : DiskWait(Message.Publisher.Stream, Message.Number, Copies, Deadline)
    {
        public override void End(Exception? failure) => (Message.IsOnDisk, Message.Failure) = (failure is null, failure);
    }
}
