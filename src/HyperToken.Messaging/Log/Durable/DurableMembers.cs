using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Keeps in touch with all other members of the cluster. Greetings carry each member's declarations, and show who responds. A cluster
/// without durable topics sends none.
/// </summary>
internal sealed class DurableMembers(LogContext context, LogPartners partners, LogRequests requests)
{
    private static readonly TimeSpan GreetingInterval = TimeSpan.FromSeconds(2);

    private readonly Dictionary<LogPeer, DurableMember> _members = [];
    private (DurableMember, MemberProfile?, bool IsResponsive)[] _view = [];
    private ulong _lastEpoch = (ulong)context.Now.Micros;
    private Instant _joinedAt = Instant.Never;
    private Instant _dialAt;

    /// <summary>All that are linked or were a moment ago, whether or not the cluster lists them.</summary>
    public IReadOnlyCollection<DurableMember> All => _members.Values;

    /// <summary>Those that the cluster lists.</summary>
    public DurableMember[] Listed { get; private set; } = [];

    /// <summary>The number of members that could keep a copy, reachable or not, including this node.</summary>
    public int Count { get; private set; } = 1;

    /// <summary>The number of those that respond, including this node.</summary>
    public int ResponsiveCount { get; private set; } = 1;

    /// <summary>The longest message that all members take.</summary>
    public int MaxPayloadBytes { get; private set; }

    /// <summary>The other members that could keep a copy, for the node's life cycle.</summary>
    public IEnumerable<Partner> Partners => Listed
        .Select(each => new Partner(ClusterPartners.NameOf(each.Peer.ClusterAddress!), each.Peer.Contact.Id.Prefix, !each.IsResponsive))
        .Concat(partners.UnlinkedMembers.Select(address => new Partner(ClusterPartners.NameOf(address), Prefix: 0, IsSilent: true)));

    public bool AllRespond => IsKnown && ResponsiveCount == Count;

    /// <summary>Whether this node has joined its cluster, and the other members have had time to greet it.</summary>
    public bool IsKnown => KnownSince != Instant.Never;

    public Instant KnownSince { get; private set; } = Instant.Never;

    /// <summary>Whether <see cref="Refresh"/> has to be called again.</summary>
    public bool IsStale { get; set; } = true;

    public DurableMember? Find(LogPeer peer) => _members.GetValueOrDefault(peer);

    /// <summary>Whether this node or a listed member declares a topic.</summary>
    public bool IsDeclaredByAny(DurableTopic topic) =>
        topic.IsDeclared || Array.Exists(Listed, member => member.DeclarationOf(topic)?.IsDeclared == true);

    /// <summary>Returns the messages that this node or a responsive member is known to hold.</summary>
    public RangeSet AvailableOf(DurableStream stream) => All.Where(member => member.IsResponsive)
        .Select(member => member.CopyOf(stream.Topic).Held.GetValueOrDefault(stream)).OfType<RangeSet>()
        .Aggregate(stream.Held, (all, held) => all.Union(held));

    /// <summary>Returns the messages that this node should have by now as a replica, and can fetch.</summary>
    public RangeSet LackingOf(DurableStream stream) =>
        stream.IsSettledUpTo(stream.Due) ? new RangeSet() : AvailableOf(stream).Between(1, stream.Due).Except(stream.Settled);

    /// <summary>Whether a member may get another request. A link closes if too many frames of the log wait in it.</summary>
    public bool MaySendTo(DurableMember member) => member.IsResponsive && member.BytesInFlight < context.MaxPageBytes;

    /// <inheritdoc cref="LogRequests.Ask"/>
    public void Ask(DurableMember member, LogMessage request, Action<LogMessage?> onAnswer)
    {
        var bytes = Math.Max(request.CalculateSize(), PageSender.MinBytes);
        member.BytesInFlight += bytes;
        requests.Ask(member.Peer, request, answer =>
        {
            member.BytesInFlight -= bytes;
            onAnswer(answer);
        });
    }

    public void OnLinkOpened(PeerId id)
    {
        // The other side may be a new process with the same key.
        if (partners.Find(id) is { } peer && Find(peer) is { } member && member.GreetedAt != Instant.Never)
            member.GreetedAt = Instant.Zero;
        IsStale = true;
    }

    public void OnGreeting(LogPeer from, LogMessage request)
    {
        var member = GetOrAdd(from);
        member.OnEpoch(request.MemberGreeting.Epoch);
        member.Profile = request.MemberGreeting.Profile ?? member.Profile;
        IsStale |= request.MemberGreeting.Profile is not null || !member.IsResponsive;
        requests.Answer(from, request, new LogMessage { MemberEpoch = member.OwnEpoch });
    }

    /// <summary>Follows the cluster and the links. Returns true if the candidates for replicas or their profiles have changed.</summary>
    public bool Refresh()
    {
        var addresses = partners.MembersWithPeers.ToHashSet();

        // The link to a node's previous process may still be open, so the latest link counts.
        var listed = partners.KnownPeers.Where(peer => peer.IsLinked).Reverse()
            .Where(peer => addresses.Contains(peer.ClusterAddress ?? "")).DistinctBy(peer => peer.ClusterAddress);
        Listed = [.. listed.Select(GetOrAdd)];
        foreach (var (peer, member) in _members)
        {
            member.IsListed = false;
            if (partners.Find(peer.Contact.Id) != peer)
                _members.Remove(peer);
        }

        Array.ForEach(Listed, member => member.IsListed = true);
        Count = 1 + addresses.Count;
        ResponsiveCount = 1 + Listed.Count(member => member.IsResponsive);
        MaxPayloadBytes = Listed.Min(member => member.Profile?.MaxPayload) ?? int.MaxValue;
        _joinedAt = partners.HasJoined ? Instant.Min(_joinedAt, context.Now) : Instant.Never;

        var wasKnown = IsKnown;
        var before = _view;
        if (!wasKnown && partners.HasJoined && (ResponsiveCount == Count || context.Now > _joinedAt + LogRequests.Timeout))
            KnownSince = context.Now;

        _view = [.. Listed.Select(member => (member, member.Profile, member.IsResponsive))];
        IsStale = false;
        return IsKnown != wasKnown || !before.SequenceEqual(_view);
    }

    /// <summary>
    /// Dials the members without a link, and sends this node's profile to those that lack it. While all respond, only replicas are greeted
    /// regularly. Otherwise all are, to learn whether this node is on the smaller side of a partition.
    /// </summary>
    public void Greet(MemberProfile own, HashSet<DurableMember> replicas)
    {
        if (own.Topics.Count > 0 && context.Now >= _dialAt)
        {
            foreach (var node in partners.UnlinkedMembers)
            {
                context.Host.ConnectToMember(node);
                _dialAt = context.Now + GreetingInterval;
            }
        }

        foreach (var member in All.Where(each => each.Peer.IsLinked && each.GreetedAt != Instant.Never))
        {
            var isWatched = !AllRespond || !member.IsResponsive || member.GreetedAt == Instant.Zero || replicas.Contains(member);
            if (member.SentProfile != own || (isWatched && context.Now >= member.GreetedAt + GreetingInterval))
                Greet(member, own);
        }
    }

    private void Greet(DurableMember member, MemberProfile own)
    {
        var sentAt = context.Now;
        var wasResponsive = member.IsResponsive;
        var greeting = new Greeting { Epoch = member.OwnEpoch, Profile = member.SentProfile == own ? null : own };
        member.GreetedAt = Instant.Never;
        requests.Ask(member.Peer, new LogMessage { MemberGreeting = greeting }, answer =>
        {
            member.GreetedAt = answer is null ? Instant.Zero : sentAt;
            if (answer is null)
                return;
            member.OnEpoch(answer.MemberEpoch);
            member.SentProfile = greeting.Profile ?? member.SentProfile;
            IsStale |= greeting.Profile is not null || member.IsResponsive != wasResponsive;
        });
    }

    private DurableMember GetOrAdd(LogPeer peer) => Find(peer) ?? (_members[peer] = new DurableMember(peer, ++_lastEpoch));
}
