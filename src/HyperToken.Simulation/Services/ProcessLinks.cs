using HyperToken.Messaging.Wire;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Simulation.Services;

/// <summary>The links of one <see cref="SimulatedProcess"/>. Every frame is encoded and decoded.</summary>
internal sealed class ProcessLinks(SimulatedService service, SimulatedProcess process, PeerId id)
{
    /// <summary>The time until a dial to a node that does not answer fails.</summary>
    private static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(5);

    private readonly LinkTable<Link> _links = new(id, new OrderedDictionary<PeerId, Link>());
    private readonly Dictionary<SimulatedProcess, Instant> _brokenSince = [];

    public IEnumerable<SimulatedProcess> Open => _links.All.Select(link => link.Other);

    public bool IsOpenTo(SimulatedProcess other) => _links.Find(other.Contact.Id) is not null;

    /// <summary>Opens a link unless there is one. Returns false if the other side cannot be reached.</summary>
    public bool TryLink(SimulatedProcess other)
    {
        if (IsOpenTo(other))
            return true;
        if (!IsReachableBothWays(other) || other.IsPaused)
            return false;

        Add(other);
        other.DoAfter(process.Node.Latency, () => other.Links.Add(process));
        return true;
    }

    /// <summary>Opens a link, and notifies the local peer if that fails.</summary>
    public bool TryDial(Contact to, Frame? frame)
    {
        if (TryLink(service.Processes[to.Id]))
            return true;

        process.DoAfter(DialTimeout < service.LinkTimeout ? DialTimeout : service.LinkTimeout,
            () => process.Peer.Handle(new SendFailed(to, frame), process.LocalNow));
        return false;
    }

    public void Send(Contact to, Frame frame)
    {
        if (!TryDial(to, frame))
            return;

        var other = service.Processes[to.Id];
        var encoded = FrameCodec.Encode(frame);
        service.FrameSent?.Invoke(encoded);
        var latency = process.Node.Latency + process.Node.Detours.GetValueOrDefault(other.Node);
        if (!other.HasEnded && process.Node.Reaches(other.Node))
            other.DoAfter(latency, () => other.Links.OnFrame(process, encoded));
        if (IsReachableBothWays(other))
            _brokenSince.Remove(other);
        else if (_brokenSince.TryAdd(other, service.Now))
            process.DoAfter(service.LinkTimeout, () => CloseIfBroken(other));
    }

    /// <summary>Closes all links after the process has ended.</summary>
    public void CloseAll(bool isGraceful)
    {
        foreach (var other in Open)
            other.DoAfter(
                isGraceful && process.Node.Reaches(other.Node) ? process.Node.Latency : service.LinkTimeout,
                () => other.Links.Close(process));
    }

    private bool IsReachableBothWays(SimulatedProcess other) =>
        !other.HasEnded && process.Node.Reaches(other.Node) && other.Node.Reaches(process.Node);

    private void Add(SimulatedProcess other)
    {
        if (IsOpenTo(other))
            return;

        _links.Adopt(new Link(other));
        process.History.HasHadLink = true;
        process.Components.Node.Peer.OnLinkChanged(other.Contact.Id);
        process.Peer.Handle(new LinkOpened(other.Contact), process.LocalNow);
    }

    private void CloseIfBroken(SimulatedProcess other)
    {
        // The link may have recovered since this timer was set. If it has broken again, a later timer is responsible.
        if (!_brokenSince.TryGetValue(other, out var since) || service.Now - since < service.LinkTimeout)
            return;

        _brokenSince.Remove(other);
        if (IsReachableBothWays(other))
            return;

        Close(other);
        other.DoAfter(process.Node.Latency, () => other.Links.Close(process));
    }

    private void Close(SimulatedProcess other)
    {
        if (!_links.Remove(_links.Find(other.Contact.Id)))
            return;

        process.Components.Node.Peer.OnLinkChanged(other.Contact.Id);
        process.Peer.Handle(new LinkClosed(other.Contact, Lost: true), process.LocalNow);
    }

    private void OnFrame(SimulatedProcess from, EncodedFrame encoded)
    {
        Add(from);
        var error = FrameCodec.TryDecode(encoded, FrameCodec.DefaultMaxFrameBytes, out var frame);
        if (error == FrameError.UnknownKind)
            error = MessagingWire.TryDecode(encoded, out frame);

        if (frame is LogFrame log)
            process.Components.Node.Peer.OnLogFrame(from.Contact.Id, log, encoded.Length);
        else if (frame is SessionFrame session)
            process.Components.Node.Peer.OnPacket(from.Contact.Id, session.Packet);
        else if (frame is not null)
            process.Peer.Receive(from.Contact, frame, process.LocalNow);
        else if (from.Node.Tamper is null)
            service.RecordViolation("every frame can be read", $"{error} from {from.Node}");
    }

    private sealed record Link(SimulatedProcess Other) : ITableLink
    {
        public Contact Remote => Other.Contact;
    }
}
