using System.Security.Cryptography;
using System.Text;
using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Chooses the partners, the few peers that a log queries, and keeps links to them: some neighbours, the peers with a log file, and the
/// directory. The directory is a handful of peers that every log queries, so they know all peers with a file. A cluster member chooses only
/// other members.
/// </summary>
internal sealed class LogPartners(LogContext context)
{
    private const int NeighbourCount = 5;
    private const int DirectorySize = 3;
    private static readonly PeerId DirectoryId = HashOf("hypertoken log directory");
    private static readonly TimeSpan LookUpInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan DialInterval = TimeSpan.FromSeconds(2);

    private readonly OrderedDictionary<PeerId, LogPeer> _peers = [];
    private Member[]? _members;
    private Member[] _unlinked = [];
    private LogPeer[]? _directory;
    private Instant _lookUpAt;
    private Instant _dialAt;

    /// <summary>The partners. Members come in the order in which they keep this node's cursors.</summary>
    public IReadOnlyList<LogPeer> All { get; private set; } = [];

    /// <summary>Every peer that is linked or wanted.</summary>
    public IEnumerable<LogPeer> KnownPeers => _peers.Values;

    /// <summary>Whether <see cref="Choose"/> has to be called again.</summary>
    public bool IsStale { get; set; } = true;

    /// <summary>Whether this node has become a member of its cluster.</summary>
    public bool HasJoined => context.Members.Cluster is not null;

    /// <summary>Whether a member that should be a partner has no link.</summary>
    public bool LacksMembers => _unlinked.Length > 0;

    /// <summary>Whether the cluster has no other member with a log.</summary>
    public bool IsLastMember =>
        _members is not null && !LacksMembers && !All.Any(peer => peer is { ClusterAddress: not null, IsLinked: true });

    /// <summary>Whether the partners are known, and each has listed its streams or timed out.</summary>
    public bool HaveListedStreams => !IsStale
        && (context.IsClusterMember ? _members is not null : _directory is not null)
        && _unlinked.All(member => context.Now - member.WantedSince > LogRequests.Timeout)
        && All.All(peer => peer.HasListedStreams || peer.SilentSince + LogRequests.Timeout < context.Now);

    /// <summary>The other members of the cluster, without those that are known to run no peer.</summary>
    public IEnumerable<string> MembersWithPeers =>
        (_members ?? []).Where(member => context.Now >= member.HasNoPeerUntil).Select(member => member.Node);

    public IEnumerable<string> UnlinkedMembers =>
        MembersWithPeers.Except(KnownPeers.Where(peer => peer.IsLinked).Select(peer => peer.ClusterAddress ?? ""));

    /// <summary>Returns a member's directory rank. The members with the lowest ranks form the directory.</summary>
    public static PeerId DirectoryRankOf(string node) => HashOf(node);

    public LogPeer? Find(PeerId id) => _peers.GetValueOrDefault(id);

    /// <summary>Whether a peer is a new partner that is about to list its streams.</summary>
    public bool AwaitsHeadsOf(PeerId id) => Find(id) is { HasListedStreams: false, IsSilent: false } peer && All.Contains(peer);

    /// <summary>Whether another process has taken a member's address.</summary>
    public bool IsReplaced(LogPeer peer) =>
        peer.ClusterAddress is not null
        && KnownPeers.LastOrDefault(each => each.IsLinked && each.ClusterAddress == peer.ClusterAddress) is { } last
        && last != peer;

    /// <summary>Whether a peer is the current process of a member of the cluster.</summary>
    public bool IsMember(LogPeer peer) => _members?.Any(member => member.Node == peer.ClusterAddress) == true && !IsReplaced(peer);

    /// <summary>Whether this log may query a peer and trust its responses.</summary>
    public bool Trusts(LogPeer peer) => !context.IsClusterMember || !peer.IsLinked || peer.ClusterAddress is not null;

    public void OnLinkOpened(Neighbour neighbour)
    {
        // A lookup that ran without any link found no peers, so repeat it.
        if (!KnownPeers.Any(each => each.IsLinked))
        {
            _directory = null;
            _lookUpAt = Instant.Zero;
        }

        var peer = GetOrAdd(neighbour.Contact);
        peer.LatestLink = neighbour;
        peer.IsLinked = true;
        peer.HasHungUp = false;
        peer.SilentSince = Instant.Never;
        peer.HasListedStreams = false;
        peer.NextListingAt = Instant.Zero;
        IsStale = true;
        _members?.FirstOrDefault(member => member.Node == neighbour.ClusterAddress)?.HasNoPeerUntil = Instant.Zero;
    }

    public void OnLinkClosed(PeerId id)
    {
        if (Find(id) is { } peer)
        {
            peer.IsLinked = false;
            peer.HasHungUp = !peer.IsSilent;
            peer.SilentSince = Instant.Min(peer.SilentSince, context.Now);
            IsStale = true;
        }
    }

    /// <summary>Ranks the members of the cluster after they have changed.</summary>
    public void OnClusterChanged()
    {
        // Rendezvous hashing: this node ranks the members in the same order after every restart.
        var known = (_members ?? []).ToDictionary(member => member.Node);
        var members = context.Members.Cluster!.Distinct().Select(node =>
            known.GetValueOrDefault(node) ?? new Member(node, HashOf($"{context.Settings.NodeName}\n{node}"), DirectoryRankOf(node)));
        _members = [.. members.OrderBy(member => member.KeeperRank)];
        IsStale = true;
    }

    /// <summary>Records that a member runs no peer.</summary>
    public void OnMemberHasNoPeer(string node)
    {
        if (_members?.FirstOrDefault(each => each.Node == node) is { } member)
        {
            member.HasNoPeerUntil = context.Now + LookUpInterval;
            member.WantedSince = Instant.Never;
            IsStale = true;
        }
    }

    public void OnDirectoryFound(IEnumerable<Contact> closest)
    {
        _directory = [.. closest.Where(contact => contact.Id != context.Self.Id).Take(DirectorySize).Select(GetOrAdd)];
        IsStale = true;
    }

    /// <summary>Records a peer that has a file, according to a partner.</summary>
    public void OnReferral(Contact contact)
    {
        if (contact.Id == context.Self.Id
            || Find(contact.Id) is { HasFile: true } or { HasListedStreams: true }
            || KnownPeers.Count(peer => peer.HasFile) >= 2 * LogFrame.MaxPeersWithFile)
            return;
        if (Find(contact.Id) is not null || (contact.IsDialable && (!context.Self.IsSigned || contact.Verify())))
        {
            GetOrAdd(contact).HasFile = true;
            IsStale = true;
        }
    }

    /// <summary>
    /// Forgets peers without a link. A peer with a file or in the directory may only be restarting, so it stays for the gap time-out, and
    /// readers wait for it.
    /// </summary>
    public void Expire()
    {
        foreach (var peer in KnownPeers.Where(each => !each.IsLinked).ToArray())
        {
            if (!(peer.HasFile || _directory?.Contains(peer) == true) || peer.SilentSince + context.Settings.GapTimeout < context.Now)
                _peers.Remove(peer.Contact.Id);
        }

        _directory = _directory is null ? null : [.. _directory.Where(peer => Find(peer.Contact.Id) == peer)];
    }

    /// <summary>Updates <see cref="All"/>, and dials the chosen peers and members that have no link.</summary>
    public void Choose()
    {
        var files = KnownPeers.Where(peer => peer.HasFile && Trusts(peer)).OrderBy(peer => peer.IsSilent).Take(LogFrame.MaxPeersWithFile);
        var before = All;
        All = [.. (context.IsClusterMember ? ChooseMembers() : ChooseNeighbours()).Union(files)];
        IsStale = false;

        var dialsAgain = context.Now >= _dialAt;
        if (dialsAgain)
            _dialAt = context.Now + DialInterval;

        foreach (var peer in All.Where(each =>
            each is { IsLinked: false, ClusterAddress: null, Contact.IsDialable: true } && (dialsAgain || !before.Contains(each))))
            context.Output.Connect(peer.Contact);

        foreach (var member in _unlinked.Where(each => dialsAgain || each.WantedSince == Instant.Never))
        {
            member.WantedSince = Instant.Min(member.WantedSince, context.Now);
            context.Host.ConnectToMember(member.Node);
        }
    }

    private static PeerId HashOf(string text) => new(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    private IEnumerable<LogPeer> ChooseNeighbours()
    {
        if (context.Now >= _lookUpAt)
        {
            _lookUpAt = context.Now + LookUpInterval;
            context.Host.FindDirectory(DirectoryId);
        }

        return KnownPeers.Where(peer => peer.IsLinked && Trusts(peer)).Take(NeighbourCount).Union((_directory ?? []).Where(Trusts));
    }

    private IEnumerable<LogPeer> ChooseMembers()
    {
        // The link to a node's previous process may still be open, so use the latest link.
        var linked = KnownPeers.Where(peer => peer.IsLinked).ToLookup(peer => peer.ClusterAddress);
        foreach (var member in (_members ?? []).Where(each => linked.Contains(each.Node)))
        {
            member.WantedSince = Instant.Never;
            member.HasNoPeerUntil = Instant.Zero;
        }

        var eligible = (_members ?? []).Where(member => linked.Contains(member.Node) || context.Now >= member.HasNoPeerUntil).ToArray();
        var wanted = eligible.Take(NeighbourCount).Union(eligible.OrderBy(member => member.DirectoryRank).Take(DirectorySize)).ToArray();
        _unlinked = Array.FindAll(wanted, member => !linked.Contains(member.Node));
        return wanted.SelectMany(member => linked[member.Node].TakeLast(1));
    }

    private LogPeer GetOrAdd(Contact contact) =>
        Find(contact.Id) ?? (_peers[contact.Id] = new LogPeer(contact) { SilentSince = context.Now });

    private sealed record Member(string Node, PeerId KeeperRank, PeerId DirectoryRank)
    {
        public Instant HasNoPeerUntil { get; set; }

        public Instant WantedSince { get; set; } = Instant.Never;
    }
}

/// <summary>Another peer, as a log knows it.</summary>
internal sealed class LogPeer(Contact contact)
{
    public const int MaxPageHalvings = 5;

    /// <summary>Its entry in the <see cref="MemberTable"/>, or the last one that it had. Null if it never had a link.</summary>
    public Neighbour? LatestLink { get; set; }

    public Contact Contact => LatestLink?.Contact ?? contact;

    /// <summary>Its address in this node's cluster, or null if it is not a member.</summary>
    public string? ClusterAddress => LatestLink?.ClusterAddress;

    public bool IsLinked { get; set; }

    /// <summary>The protocol extensions that the peer accepts, as far as a link has shown.</summary>
    public LinkAbilities Abilities => LatestLink?.Abilities ?? LinkAbilities.None;

    /// <summary>The number of cursors sent to the peer in a hand-over and not yet acknowledged.</summary>
    public int CursorsInFlight { get; set; }

    public bool HasFile { get; set; }

    /// <summary>The time since which the peer has been disconnected or unresponsive, or <see cref="Instant.Never"/>.</summary>
    public Instant SilentSince { get; set; }

    public bool IsSilent => SilentSince != Instant.Never;

    /// <summary>
    /// Whether its link has closed before any request timed out, as when its process ends. A partition leaves the link open for longer.
    /// </summary>
    public bool HasHungUp { get; set; }

    /// <summary>Whether it has listed all its streams since its link opened.</summary>
    public bool HasListedStreams { get; set; }

    /// <summary>The <see cref="LogStream.Version"/> up to which the peer has listed its streams.</summary>
    public ulong ListedVersion { get; set; }

    public Instant NextListingAt { get; set; }

    /// <summary>
    /// The peer's node name, and the first and last time that the peer sent it. <c>FirstAt</c> is moved up to stay within two
    /// polling intervals of <c>LastAt</c>.
    /// </summary>
    public (string Name, Instant FirstAt, Instant LastAt)? ReportedName { get; set; }

    /// <summary>How often the page size for this peer was halved because of slow responses.</summary>
    public int PageHalvings { get; private set; }

    public void AdaptPageSize(TimeSpan responseTime) =>
        PageHalvings = Math.Clamp(PageHalvings + (responseTime > LogRequests.Timeout / 3 ? 1 : -1), 0, MaxPageHalvings);
}
