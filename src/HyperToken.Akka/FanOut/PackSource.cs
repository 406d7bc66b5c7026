using Akka.Actor;
using Akka.Streams;
using HyperToken.Common;
using HyperToken.Configuration;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Transport;

namespace HyperToken.FanOut;

/// <summary>
/// The upper end of a <see cref="PackStream"/>, inside the peer's actor. On demand the peer calls <see cref="BeginElement"/>, sends its
/// packs as it sends any frame, and calls <see cref="Push"/>. The frames in between become one element of the stream.
/// </summary>
internal sealed class PackSource(
    IActorRef peer, object? owner, LinkBook links, LinkSettings settings, PeerClock clock, IMaterializer materializer)
{
    /// <summary>The approximate size of an element. It holds several packs, which then share one demand signal and one write.</summary>
    private const int ElementBytes = 128 << 10;

    /// <summary>The longest element that counts as quiet.</summary>
    private const int QuietBytes = 4 << 10;

    private PackStream? _stream = new(peer, owner, clock, materializer);

    /// <summary>The stream's latest notice. Null before the first, and from each push until the stream responds.</summary>
    private PackStream.Notice? _lastNotice;
    private OutgoingPacks _next = new();
    private OutgoingPacks _pushed = new();
    private bool _isFilling;

    /// <summary>One token for each byte, 8,000 a second.</summary>
    private TokenBucket _quiet = new(burst: 2 * QuietBytes, TimeSpan.FromMicroseconds(125));

    public bool HasDemand => _lastNotice is PackStream.Demand;

    /// <summary>Whether the stream runs, and has yet to say if its links have capacity.</summary>
    public bool IsBusy => _stream is not null && _lastNotice is null;

    public bool IsBlocked => _stream is null || _lastNotice is PackStream.LinksFull;

    public bool IsElementEmpty => _next.Frames.Count == 0;

    /// <summary>
    /// A link that reports capacity has half of its queue free, and one element must fit into that half. The limit is a quarter, because
    /// the element's last pack may overshoot it.
    /// </summary>
    public bool IsElementFull =>
        _next.Bytes >= Math.Min(ElementBytes, settings.QueueBytes / 4) || _next.Count >= Math.Max(1, settings.QueueFrames / 4);

    /// <summary>Records a notice. Returns false if it comes from a stream that has been replaced.</summary>
    public bool TryAccept(PackStream.Notice notice)
    {
        if (notice.From == _stream)
            _lastNotice = notice;

        return notice.From == _stream;
    }

    public void BeginElement() => _isFilling = true;

    /// <summary>Offers a payload that the peer sends. Returns false if the peer has to send it itself, and dial where it has to.</summary>
    public bool TryCarry(Contact to, Frame frame)
    {
        if (_isFilling && links.Find(to.Id) is { IsOpen: true } link)
        {
            _next.Add(link, frame);
            return true;
        }

        // The last pack is resent over a failover link. That link's capacity counts too, or a leaf would wait for a frozen supernode.
        if (_lastNotice is PackStream.LinksFull full && _pushed.Frames[^1].Frame.Payload!.Envelope == frame.Payload!.Envelope
            && links.Find(to.Id) is { } failover)
            full.AddLink(failover);

        return false;
    }

    /// <summary>Returns whether the element is so short, and this source so rarely used, that others must have filled its links.</summary>
    public bool TryCountAsQuiet(Instant now)
    {
        if (IsElementEmpty || _next.Bytes > QuietBytes || now < _quiet.NextTokenAt)
            return false;

        _quiet.Take(_next.Bytes, now);
        return true;
    }

    /// <summary>Ends the element, and pushes it unless it is empty.</summary>
    /// <param name="areLight">See <see cref="OutgoingPacks.AreLight"/>.</param>
    public void Push(bool areLight)
    {
        _isFilling = false;
        if (IsElementEmpty)
            return;

        var demand = (PackStream.Demand)_lastNotice!;
        _lastNotice = null;
        _pushed = _next;
        _next = new OutgoingPacks();
        _pushed.AreLight = areLight;
        demand.Push(_pushed);
    }

    /// <summary>Writes the last element to its links, unless the stream has done so. Frames that follow cannot overtake it then.</summary>
    public void SendPushed(Instant now, Action<Contact, Frame> onClosed) => _pushed.Send(now, onClosed);

    /// <summary>Replaces a stream that has failed.</summary>
    public void Restart() => _stream = new PackStream(peer, owner, clock, materializer);

    public void Stop()
    {
        _stream?.Stop();
        _stream = null;
        _lastNotice = null;
    }
}
