using System.Net;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Options;

namespace HyperToken.Simulation.Sites;

/// <summary>The real <see cref="LocalPeer"/> on a host of a <see cref="SiteNetwork"/>, as <c>hypertoken peer</c> runs it.</summary>
internal sealed class SitePeer : IPeerOutput
{
    /// <summary>Longer than a dial-back may take.</summary>
    private static readonly TimeSpan Starvation = TimeSpan.FromSeconds(6);

    private readonly SiteNetwork _network;
    private readonly bool _checksReachability;
    private Instant _timer = Instant.Never;
    private Instant _starvedUntil;

    /// <summary>Starts a peer, which has not joined yet.</summary>
    public SitePeer(SiteNetwork network, Host host, PeerId id, PeerSettings settings, RandomSource random)
    {
        _network = network;
        Host = host;
        _checksReachability = settings.ChecksReachability;
        settings = settings with { LocalAddress = host.LocalAddress, MaxCostlyLinks = SimulationOptions.LiveMaxLinks };
        Links = new SiteLinks(this, id, network, random.Fork());
        Local = new LocalPeer(new Contact(id, host.LocalAddress), settings, incarnation: 1, random, network.Now, this);
        Local.Peer.Neighbours.ReadLinksFrom(Links);
        network.Peers.Add(this);
        ReportMachine();
    }

    public Host Host { get; }

    public LocalPeer Local { get; }

    public SiteLinks Links { get; }

    public Contact Contact => Local.Peer.Self;

    public PeerId Id => Contact.Id;

    public Instant Now => _network.Now;

    public bool IsUp { get; set; } = true;

    /// <summary>Whether the peer works as a leaf because others cannot dial it.</summary>
    public bool HasWithheldAddress => !Contact.IsDialable;

    public bool HasEverWithheldAddress { get; private set; }

    /// <summary>The latest result of its checks, or null.</summary>
    public OwnReachability? Reachability { get; private set; }

    /// <summary>The number of coming dial-backs that time out, because this peer gets no CPU time meanwhile.</summary>
    public int StarvedDialBacks { get; set; }

    /// <summary>The broadcasts and direct messages that the application has got.</summary>
    public List<MessageId> Delivered { get; } = [];

    /// <summary>Runs an action on this peer's machine, unless that is down by then. Afterwards it schedules the peer's timer.</summary>
    public void After(TimeSpan delay, Action action) => _network.At(Now + delay, () =>
    {
        if (Now < _starvedUntil)
        {
            After(_starvedUntil - Now, action);
        }
        else if (IsUp)
        {
            action();
            ScheduleTimer();
        }
    });

    public void Handle(PeerSignal signal) => Local.Handle(signal, Now);

    /// <summary>Gives the host a new address, as DHCP does.</summary>
    public void Move(IPAddress address)
    {
        Host.Address = address;
        After(TimeSpan.FromSeconds(0.5), ReportMachine);
    }

    public bool TryStarveDialBack()
    {
        if (StarvedDialBacks == 0)
            return false;

        StarvedDialBacks--;
        _starvedUntil = Now + Starvation;
        return true;
    }

    void IPeerOutput.Send(Contact to, Frame frame) => Links.Send(to, frame);

    void IPeerOutput.Deliver(EnvelopeBody body, int hops) => Delivered.Add(body.Id);

    void IPeerOutput.Signal(PeerSignal signal)
    {
        switch (signal)
        {
            case LinkWanted wanted:
                Links.Send(wanted.Contact, frame: null);
                break;
            case LinkUnwanted unwanted:
                Links.Close(unwanted.Contact.Id);
                break;
            case LocalAddressLost:
                Links.Abort();
                break;
            case DialBackWanted wanted:
                Links.DialBack(wanted);
                break;
            case ReachabilityMeasured measured:
                Reachability = measured.Reachability;
                break;
            case SelfChanged { Self: var self }:
                HasEverWithheldAddress |= !self.IsDialable;
                foreach (var contact in Links)
                    Links.Send(contact, new HelloFrame(self));
                break;
        }
    }

    private void ReportMachine()
    {
        if (_checksReachability)
            Handle(new MachineChanged(Host.Machine));
    }

    private void ScheduleTimer()
    {
        var deadline = Instant.Max(Local.NextDeadline, Now);
        if (deadline >= _timer)
            return;

        _timer = deadline;
        After(deadline - Now, () =>
        {
            if (_timer != deadline)
                return;

            _timer = Instant.Never;
            Local.Advance(Now);
        });
    }
}
