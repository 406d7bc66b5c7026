using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Determines how the streams of publishers without a log file end. A publisher that shuts down gracefully announces the end. A publisher
/// that crashes while connected to this log loses only the messages in flight. Any other publisher may have kept publishing while it or
/// this log was unreachable. Those messages cannot be counted, so subscriptions report a gap of unknown length.
/// </summary>
internal sealed class StreamEnds
{
    /// <summary>
    /// A process that disappears this soon after its last response has crashed, unless <see cref="IsDownedInSilence"/> holds.
    /// </summary>
    private static readonly TimeSpan CrashThreshold = TimeSpan.FromSeconds(20);

    private readonly LogContext _context;
    private readonly StreamCatalog _catalog;
    private readonly LogPartners _partners;

    /// <summary>
    /// The watched streams. The publisher is null if it has not responded since the log started, or was downed in silence.
    /// </summary>
    private readonly Dictionary<LogStream, (LogPeer? Publisher, Instant HeardAt)> _watched = [];
    private Instant _connectedSince = Instant.Never;

    public StreamEnds(LogContext context, StreamCatalog catalog, LogPartners partners)
    {
        _context = context;
        _catalog = catalog;
        _partners = partners;
        catalog.Changed += OnChanged;
        catalog.Forgotten += stream => _watched.Remove(stream);
        foreach (var stream in catalog.All)
            OnChanged(stream);
    }

    /// <summary>The stream to which this node may still add messages that only its memory has.</summary>
    public LogStream? OwnOpenStream { get; private set; }

    /// <summary>
    /// Records the stream to which this node publishes, and closes the previous one. The stream changes when the peer's actor restarts
    /// after a crash.
    /// </summary>
    public void OnOwnBroadcast(LogStream stream)
    {
        if (stream != OwnOpenStream)
            CloseOwn();

        OwnOpenStream = stream;
    }

    /// <summary>Records that this node publishes nothing more.</summary>
    public void CloseOwn()
    {
        if (OwnOpenStream is not null)
            _catalog.SetEnd(OwnOpenStream, StreamEnd.Complete);

        OwnOpenStream = null;
    }

    /// <summary>Records the report of a partner (see <see cref="LogPartners"/>) that it still publishes to a stream.</summary>
    public void OnStillPublishing(LogPeer publisher, LogStream stream)
    {
        if (stream.Publisher != publisher.Contact.Id)
            return;

        _watched[stream] = (publisher, _context.Now);
        _catalog.SetEnd(stream, StreamEnd.Watched);
    }

    /// <summary>Adopts another log's view of a stream's end, unless this log has newer information.</summary>
    public void OnHead(LogStream stream, Head head)
    {
        var isResponsive = _watched.TryGetValue(stream, out var watch) && watch.Publisher is { IsSilent: false };
        var isBetter = (StreamEnd)head.End == StreamEnd.Complete
            || ((StreamEnd)head.End == StreamEnd.Lost && stream.End < StreamEnd.Lost && !isResponsive);
        if (isBetter && head.Last >= stream.Last && stream != OwnOpenStream)
            _catalog.SetEnd(stream, (StreamEnd)head.End);
    }

    public void Advance()
    {
        // A publisher that this log cannot reach may still be running, and another log may know of its end.
        var isConnected = _partners.HaveListedStreams && (_context.IsClusterMember
            ? !_partners.LacksMembers && _partners.All.All(peer => !peer.IsSilent)
            : _partners.All.Any(peer => !peer.IsSilent));
        _connectedSince = isConnected ? Instant.Min(_connectedSince, _context.Now) : Instant.Never;

        // Forget such a publisher, so that its restart does not pass for a crash later.
        foreach (var (stream, watch) in _watched.Where(each => IsDownedInSilence(each.Value.Publisher)).ToArray())
            _watched[stream] = (null, watch.HeardAt);
        foreach (var (stream, (publisher, lastSeenAt)) in _watched.ToArray())
            _catalog.SetEnd(stream, ClassifyEnd(stream, publisher, lastSeenAt));
    }

    /// <summary>
    /// Whether the cluster has removed a publisher without a sign that its process had ended: a closed link, or a new process at its
    /// address. It may have been publishing behind a partition, however soon the cluster downs an unreachable member.
    /// </summary>
    private bool IsDownedInSilence(LogPeer? publisher) => _context.IsClusterMember
        && publisher is { IsSilent: true, HasHungUp: false } && !_partners.IsMember(publisher) && !_partners.IsReplaced(publisher);

    private StreamEnd ClassifyEnd(LogStream stream, LogPeer? publisher, Instant lastSeenAt)
    {
        // A link also closes in a partition, so a member has to be gone from the cluster too.
        var hasCrashedWhileInContact = publisher is not null && (_context.IsClusterMember
            ? !_partners.IsMember(publisher) && _context.Now - lastSeenAt < CrashThreshold
            : !publisher.IsLinked && _context.Now - lastSeenAt < 2 * LogRequests.Timeout);

        // This log was in contact until the crash, so only messages in flight are lost, and no gap is reported.
        if (hasCrashedWhileInContact)
            return StreamEnd.Complete;

        // The publisher is alive, but is not a partner of this log any more. Its new partners watch it.
        if (stream.Publisher is { } id && _partners.Find(id) is { IsSilent: false } linked && !_partners.All.Contains(linked)
            && (linked.ClusterAddress is null || _partners.IsMember(linked)))
            return StreamEnd.Unknown;

        // Outside a cluster, nothing declares a peer dead, so also wait for as long as the peer would retain its messages.
        var limit = _context.Settings.GapTimeout
            + (_context.IsClusterMember ? TimeSpan.Zero : _context.PeerSettings.Broadcast.Repair.Window);
        return _context.Now >= Instant.Max(Instant.Max(lastSeenAt + CrashThreshold, stream.GrewAt), _connectedSince) + limit
            ? StreamEnd.Lost
            : StreamEnd.Watched;
    }

    private void OnChanged(LogStream stream)
    {
        // A publisher that has not responded yet gets a backdated time, so that ClassifyEnd does not wait out CrashThreshold for it.
        if (stream.End == StreamEnd.Watched)
            _watched.TryAdd(stream, (null, _context.Now - CrashThreshold));
        else
            _watched.Remove(stream);
    }
}
