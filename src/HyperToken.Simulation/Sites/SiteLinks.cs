using System.Collections;
using System.Net;
using HyperToken.Overlay;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Reachability;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Peers;

namespace HyperToken.Simulation.Sites;

/// <summary>The links and dials of a <see cref="SitePeer"/>. They behave as those of a live peer do.</summary>
internal sealed class SiteLinks(SitePeer self, PeerId id, SiteNetwork network, RandomSource random) : ILinkedContacts
{
    private readonly LinkTable<LinkEnd> _links = new(id, new Dictionary<PeerId, LinkEnd>());
    private readonly Dictionary<PeerId, List<Frame?>> _dials = [];
    private readonly DialBackoff _backoff = new(capacity: 64, random);

    /// <summary>The addresses at which a dial of this peer has found nobody.</summary>
    public HashSet<string> DialledInVain { get; } = [];

    /// <summary>The number of broadcast payloads that this peer has sent out of its site, or into another one.</summary>
    public int PayloadsAcrossSites { get; private set; }

    public int Count => _links.Count;

    public Contact? Find(in PeerId id) => _links.Find(id)?.Remote;

    public LinkEnds? EndsOf(in PeerId id) => _links.Find(id)?.Ends;

    public IEnumerator<Contact> GetEnumerator() => _links.All.Select(link => link.Remote).ToList().GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Sends a frame, over a new link if there is none. A null frame only opens the link.</summary>
    public void Send(Contact to, Frame? frame)
    {
        if (_links.Find(to.Id) is { } link)
            Transmit(link, frame);
        else if (_dials.TryGetValue(to.Id, out var waiting))
            waiting.Add(frame);
        else if (to.IsDialable && self.Local.Peer.MayDial(to) && _backoff.MayDial(to.Address, network.Now))
            Dial(to, frame);
        else
            self.After(TimeSpan.Zero, () => self.Handle(new SendFailed(to, frame)));
    }

    public void Close(in PeerId id)
    {
        if (_links.Find(id) is { } link)
            Close(link);
    }

    /// <summary>Closes all links without a word to the other sides.</summary>
    public void Abort()
    {
        foreach (var link in _links.All.ToArray())
            OnClosed(link, isLost: true);
    }

    public void DialBack(DialBackWanted wanted)
    {
        var (asker, request) = wanted;
        var action = EndsOf(asker.Id)?.Remote is { } source
            ? DialBackPolicy.For(source, AddressNetwork.IpOf(request.Address)!, isSourceOwnMachine: false)
            : DialBackAction.Decline;
        if (action is DialBackAction.Decline or DialBackAction.ReportUnreachable)
        {
            End(action == DialBackAction.Decline ? DialBackOutcome.Declined : DialBackOutcome.Unreachable, TimeSpan.Zero);
            return;
        }

        var needsProof = action == DialBackAction.Handshake || request.Nonce != 0;
        if (Reach(request.Address) is not var (listener, _) || (needsProof && listener.Id != asker.Id) || self.TryStarveDialBack())
        {
            End(DialBackOutcome.Unreachable, LinkBreak.Timeout);
            return;
        }

        var duration = HandshakeTimeWith(listener);
        if (request.Nonce != 0)
            listener.After(duration, () => listener.Handle(new DialBackReceived(self.Id, request.Nonce)));

        End(DialBackOutcome.Reached, duration);

        void End(DialBackOutcome outcome, TimeSpan delay) => self.After(delay, () => self.Handle(new DialBackEnded(wanted, outcome)));
    }

    private TimeSpan HandshakeTimeWith(SitePeer other) => 6 * SiteNetwork.LatencyBetween(self.Host, other.Host);

    private (SitePeer Listener, IPAddress Source)? Reach(string address)
    {
        var route = network.Route(self.Host, address);
        if (route is null)
            DialledInVain.Add(address);

        return route;
    }

    private void Dial(Contact to, Frame? frame)
    {
        _dials.Add(to.Id, [frame]);
        if (Reach(to.Address) is var (listener, source) && listener.Id == to.Id)
            self.After(HandshakeTimeWith(listener), () => OnDialled(to, listener, source));
        else
            self.After(LinkBreak.Timeout, () => OnDialFailed(to));
    }

    private void OnDialFailed(Contact to)
    {
        _backoff.Failed(to.Address, network.Now);
        _dials.Remove(to.Id, out var frames);
        frames!.ForEach(frame => self.Handle(new SendFailed(to, frame)));
    }

    private void OnDialled(Contact to, SitePeer listener, IPAddress source)
    {
        _backoff.Succeeded(to.Address);
        _dials.Remove(to.Id, out var frames);
        if (_links.Find(to.Id) is null)
        {
            var dialled = new IPEndPoint(AddressNetwork.IpOf(to.Address)!, new Uri(to.Address).Port);
            var own = new LinkEnd(self, listener.Contact, new LinkEnds(dialled.Address, IsInbound: false, new IPEndPoint(source, port: 0)));
            var other = new LinkEnd(listener, self.Contact, new LinkEnds(source, IsInbound: true, dialled)) { Other = own };
            own.Other = other;
            Carry(own, () => listener.Links.OnLinkUp(other));
            OnLinkUp(own);
        }

        frames!.ForEach(frame => Send(to, frame));
    }

    private void OnLinkUp(LinkEnd link)
    {
        if (_links.Adopt(link) is var (rival, verdict))
        {
            Close(verdict == DuplicateLink.Verdict.Replaces ? rival : link);
        }
        else
        {
            self.Handle(new LinkOpened(link.Remote)
            {
                RoundTrip = 2 * SiteNetwork.LatencyBetween(self.Host, link.Other.Owner.Host),
                Ends = link.Ends,
            });
        }

        KeepAlive(link);
    }

    private void KeepAlive(LinkEnd link) => self.After(LinkBreak.KeepAliveTimeout / 2, () =>
    {
        if (!link.Works)
            self.After(LinkBreak.KeepAliveTimeout / 2, () => OnClosed(link, isLost: true));
        else if (_links.Find(link.Remote.Id) == link)
            KeepAlive(link);
    });

    private void Close(LinkEnd link)
    {
        Carry(link, () => link.Other.Owner.Links.OnClosed(link.Other, isLost: false));
        OnClosed(link, isLost: false);
    }

    private void OnClosed(LinkEnd link, bool isLost)
    {
        if (_links.Remove(link))
            self.Handle(new LinkClosed(link.Remote, isLost));
    }

    private void Transmit(LinkEnd link, Frame? frame)
    {
        if (frame is BroadcastFrame && !SiteNetwork.AreInOneSite(self.Host, link.Other.Owner.Host))
            PayloadsAcrossSites++;
        if (frame is not null)
            Carry(link, () => link.Other.Receive(frame));
    }

    private void Carry(LinkEnd link, Action arrive)
    {
        if (link.Works)
            link.Other.Owner.After(SiteNetwork.LatencyBetween(self.Host, link.Other.Owner.Host), arrive);
    }

    /// <summary>One side of a connection.</summary>
    private sealed class LinkEnd(SitePeer owner, Contact remote, LinkEnds ends) : ITableLink
    {
        private readonly IPAddress _boundTo = owner.Host.Address;

        public SitePeer Owner => owner;

        public LinkEnds Ends => ends;

        public Contact Remote { get; private set; } = ends.WithSite(remote);

        public DuplicateLink.Candidate Candidate => new(Remote, IsOutbound: !ends.IsInbound);

        public LinkEnd Other { get; set; } = null!;

        public bool Works => IsAlive && Other.IsAlive && SiteNetwork.AreConnected(owner.Host, Other.Owner.Host);

        private bool IsAlive => owner.IsUp && _boundTo.Equals(owner.Host.Address);

        public void Receive(Frame frame)
        {
            if (((frame as HelloFrame)?.Contact ?? (frame as AnnounceFrame)?.Contact) is { } told)
                Remote = ends.WithSite(Remote.Follow(told)!);

            owner.Local.Receive(Remote, frame is AnnounceFrame announce ? announce with { Contact = Remote } : frame, owner.Now);
        }
    }
}
