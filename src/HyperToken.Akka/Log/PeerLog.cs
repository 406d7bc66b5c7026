using Akka.Actor;
using HyperToken.Links;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Status;
using HyperToken.Overlay.Wire;
using HyperToken.Publishing;
using HyperToken.Storage;

namespace HyperToken.Log;

/// <summary>
/// The log as the peer's actor sees it. It starts the <see cref="LogActor"/> when there is a file, a named subscription or a request of
/// another log, so other peers pay nothing. From then on it passes on broadcasts, frames and links. It outlives crashes of the peer.
/// </summary>
internal sealed class PeerLog(LogHost host, MessageMemory memory)
{
    private readonly Dictionary<PeerId, ILink> _announced = [];
    private readonly List<(Publication Publication, EnvelopeBody Message)> _published = [];
    private LogFeed? _feed;
    private LinkBook _links = null!;
    private Instant _packLeftAt;

    public LogHost Host => host;

    /// <summary>Connects the log to a new life of the peer's actor.</summary>
    public void OnPeerStarted(IActorRef peer, LinkBook links)
    {
        (host.Peer, _links) = (peer, links);
        foreach (var id in _announced.Keys.ToArray())
            OnLinkChanged(id);

        if (_feed is null && host.HasFile)
            StartActor().Restore(host.TakeOwnRecent(), host.PeerNow);
    }

    /// <summary>Fails the publishers that wait, because their messages may never leave.</summary>
    public void OnPeerCrashed(Exception cause)
    {
        Flush(sentTo: 0);
        host.Actor.Tell(new LogActor.PeerCrashed(cause));
    }

    /// <summary>Passes on that a link has opened or closed, or has replaced another.</summary>
    public void OnLinkChanged(PeerId id)
    {
        if (_feed is null || _links.Find(id) is var link && link == _announced.GetValueOrDefault(id))
            return;

        if (link is null)
        {
            _announced.Remove(id);
            host.Actor.Tell(new LogActor.Unlinked(id));
            return;
        }

        _announced[id] = link;
        host.Actor.Tell(new LogActor.Linked(link.Remote, link.Trust == LinkTrust.Cluster ? host.Cluster?.NodeIn(link.Remote.Address) : null, link.KnowsLog));
    }

    public void OnFrame(ILink link, LogFrame frame, int bytes)
    {
        Start();
        if (host.Backlog.IsFull)
        {
            host.Backlog.CountDropped(1);
            return;
        }

        host.Backlog.Add(bytes);
        host.Actor.Tell(new LogActor.FrameArrived(link.Remote.Id, frame, bytes));
    }

    /// <summary>A released peer would close the link at a frame that it does not know.</summary>
    public void Send(PeerId to, LogFrame frame, Instant now)
    {
        if (_links.Find(to) is { KnowsLog: true })
            _links.Send(to, frame, now);
    }

    /// <summary>Passes on a request of the application, after the broadcasts that came before it.</summary>
    public void Forward(LogActor.IRequest request)
    {
        Start();
        host.Actor.Forward(request);
    }

    /// <summary>Takes over the answer to a publisher that has to wait for disks. Relays and <c>status</c> must work on a full disk, too.</summary>
    public bool TryAwaitDisk(Publication publication, EnvelopeBody message)
    {
        if (publication.OnDisk is null && (!host.HasFile || publication.IsPatient || publication.Type == StatusQuestion.MessageType))
            return false;

        _published.Add((publication, message));
        host.Backlog.AddPublisher();
        return true;
    }

    /// <summary>Hands the log what the peer's turn has brought.</summary>
    public void Flush(int sentTo)
    {
        if (_published.Count > 0 && _feed is null)
            StartActor();

        var news = _feed?.Take() ?? LogNews.None;
        if (_feed is not null && host.Backlog.IsFull)
            news = DropOthers(news);
        if (news is not { Envelopes: [], Evicted: [] } || _published.Count > 0)
            Tell(news, sentTo);
    }

    private void Tell(LogNews news, int sentTo)
    {
        if (host.HasFile && memory.Unsent is { } pack && pack.LastLeftAt != _packLeftAt)
            (pack.CommitGroup, _packLeftAt) = (host.Backlog.Publishers, pack.LastLeftAt);

        var bytes = news.Envelopes.Sum(static each => (long)each.Entry.Bytes.Length);
        host.Backlog.Add(bytes);
        host.Actor.Tell(new LogActor.Turned(_published.ConvertAll<DiskWait>(each => WaitOf(each.Publication, each.Message, sentTo)), news, bytes));
        _published.Clear();
    }

    /// <summary>Replay brings the messages of others that a slow log has missed. Nobody else may have this peer's own.</summary>
    private LogNews DropOthers(LogNews news)
    {
        var own = news.Envelopes.Where(each => each.Entry.Envelopes().First().OpenAll()[0].Origin == host.Context.Self.Id).ToArray();
        host.Backlog.CountDropped(news.Envelopes.Count - own.Length);
        return news with { Envelopes = own };
    }

    private PublisherWait WaitOf(Publication publication, EnvelopeBody message, int sentTo) =>
        new(publication, message, sentTo, host, publication.OnDisk is { } wanted ? host.Now + wanted.Limit : Instant.Never);

    private void Start()
    {
        if (_feed is null)
            Tell(StartActor().Take(), sentTo: 0);
    }

    private LogFeed StartActor()
    {
        host.StartActor();
        _feed = new LogFeed(memory, host.PeerNow, host.Offset);
        foreach (var contact in _links)
            OnLinkChanged(contact.Id);

        return _feed;
    }

    private sealed record PublisherWait(Publication Publication, EnvelopeBody Message, int SentTo, LogHost Host, Instant Deadline)
        : DiskWait(StreamId.Of(Message.Origin, Message.Incarnation), Message.Sequence, Publication.OnDisk?.Copies ?? 1, Deadline)
    {
        public override void End(Exception? failure)
        {
            Host.Backlog.RemovePublisher();
            if (failure is null)
                Publication.Succeed(Message, SentTo);
            else
                Publication.Fail(failure is IOException ? new LogFileException($"The message was sent, but would not survive a crash. {failure.Message}", failure) : failure);
        }
    }
}
