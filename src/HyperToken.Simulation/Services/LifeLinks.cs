using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Simulation.Services;

/// <summary>The links of one <see cref="NodeLife"/>. Every frame is encoded and decoded.</summary>
internal sealed class LifeLinks(Service service, NodeLife life)
{
    /// <summary>The time until a dial to a node that does not answer fails.</summary>
    private static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(5);

    private readonly List<NodeLife> _open = [];
    private readonly Dictionary<NodeLife, Instant> _brokenSince = [];

    public IReadOnlyList<NodeLife> Open => _open;

    /// <summary>Opens a link unless there is one. Returns false if the other side cannot be reached.</summary>
    public bool TryLink(NodeLife other)
    {
        if (_open.Contains(other))
            return true;
        if (!IsWhole(other) || other.IsPaused)
            return false;

        Add(other);
        other.DoAfter(life.Node.Latency, () => other.Links.Add(life));
        return true;
    }

    /// <summary>Opens a link, and notifies the local peer if that fails.</summary>
    public bool TryDial(Contact to, Frame? frame)
    {
        if (TryLink(service.Lives[to.Id]))
            return true;

        life.DoAfter(DialTimeout < service.LinkTimeout ? DialTimeout : service.LinkTimeout,
            () => life.Peer.Handle(new SendFailed(to, frame), life.Clock));
        return false;
    }

    public void Send(Contact to, Frame frame)
    {
        if (!TryDial(to, frame))
            return;

        var (other, encoded) = (service.Lives[to.Id], FrameCodec.Encode(frame));
        if (!other.HasEnded && life.Node.Reaches(other.Node))
            other.DoAfter(life.Node.Latency, () => other.Links.OnFrame(life, encoded));
        if (IsWhole(other))
            _brokenSince.Remove(other);
        else if (_brokenSince.TryAdd(other, service.Now))
            life.DoAfter(service.LinkTimeout, () => CloseIfBroken(other));
    }

    /// <summary>Closes all links after the process has ended.</summary>
    public void CloseAll(bool isOrderly)
    {
        foreach (var other in _open)
            other.DoAfter(
                isOrderly && life.Node.Reaches(other.Node) ? life.Node.Latency : service.LinkTimeout, () => other.Links.Close(life));
    }

    private bool IsWhole(NodeLife other) => !other.HasEnded && life.Node.Reaches(other.Node) && other.Node.Reaches(life.Node);

    private void Add(NodeLife other)
    {
        if (_open.Contains(other))
            return;

        _open.Add(other);
        life.Parts.OnLinked(other);
        life.Peer.Handle(new LinkOpened(other.Contact), life.Clock);
    }

    private void CloseIfBroken(NodeLife other)
    {
        if (!_brokenSince.TryGetValue(other, out var since) || service.Now - since < service.LinkTimeout)
            return;

        _brokenSince.Remove(other);
        if (IsWhole(other))
            return;

        Close(other);
        other.DoAfter(life.Node.Latency, () => other.Links.Close(life));
    }

    private void Close(NodeLife other)
    {
        if (!_open.Remove(other))
            return;

        life.Parts.OnUnlinked(other);
        life.Peer.Handle(new LinkClosed(other.Contact, Lost: true), life.Clock);
    }

    private void OnFrame(NodeLife from, EncodedFrame encoded)
    {
        Add(from);
        var error = FrameCodec.TryDecode(encoded, FrameCodec.DefaultMaxFrameBytes, out var frame);
        if (frame is LogFrame or SessionFrame)
            life.Parts.OnFrame(from.Contact.Id, frame, encoded.Length);
        else if (frame is not null)
            life.Peer.Receive(from.Contact, frame, life.Clock);
        else if (from.Node.Lie is null)
            service.Violate("every frame can be read", $"{error} from {from.Node}");
    }
}
