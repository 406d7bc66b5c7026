using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// The relay's record of a data channel between a parent and a child in a <see cref="ForwardingTree"/>, and of the payloads that the child
/// has yet to confirm. If the parent does not deliver a payload in time, the relay sends it itself (a <i>repair</i>).
/// </summary>
internal sealed class PageLink
{
    /// <summary>The signalling limit for both ends together. Two SDP descriptions and their ICE candidates take far less.</summary>
    private const int MaxSignalBytes = 64 << 10;

    /// <summary>A payload that is confirmed without a repair grows the congestion window by its length divided by this.</summary>
    private const int WindowGrowthDivisor = 8;

    private static readonly TimeSpan OpenTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan MinConfirmTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxSendingTime = TimeSpan.FromSeconds(3);

    private readonly Queue<(ForwardedPayload Payload, TimeSpan Timeout)> _inFlight = [];
    private readonly Instant _openDeadline;
    private readonly int _maxWindow;
    private bool _isOpenAtParent;
    private bool _isOpenAtChild;
    private int _signalBytes;
    private int _inFlightBytes;

    /// <summary>
    /// The congestion window in bytes. Without it, an overloaded parent would fall so far behind that every payload reached the child
    /// after the relay's own copy.
    /// </summary>
    private int _window;

    /// <summary>The longest time-out of any payload since the link was last idle.</summary>
    private TimeSpan _longestTimeout;

    private PageLink(ForwardingContext context, TreePage parent, TreePage child, Instant now)
    {
        Id = context.NextNumber();
        Parent = parent;
        Child = child;
        _openDeadline = now + OpenTimeout;
        _window = _maxWindow = context.MaxLagBytes;
    }

    public long Id { get; }

    public TreePage Parent { get; }

    public TreePage Child { get; }

    public bool IsOpen => _isOpenAtParent && _isOpenAtChild;

    /// <summary>The time at which the link fails, unless it opens or its oldest payload is confirmed.</summary>
    public Instant Deadline =>
        !IsOpen ? _openDeadline : _inFlight.TryPeek(out var oldest) ? oldest.Payload.SentAt + oldest.Timeout : Instant.Never;

    /// <summary>Tells two pages to connect.</summary>
    public static void Begin(ForwardingContext context, TreePage parent, TreePage child, Instant now)
    {
        var link = child.Uplink = new PageLink(context, parent, child, now);
        parent.Downlinks.Add(link);
        parent.Send(ForwardingNotices.Link(link.Id, isParent: true));
        child.Send(ForwardingNotices.Link(link.Id, isParent: false));
    }

    public void NoteOpen(TreePage end)
    {
        if (end == Parent)
            _isOpenAtParent = true;
        else
            _isOpenAtChild = true;
    }

    /// <summary>Passes a signal to the other end.</summary>
    /// <returns>False if the link's signalling limit would be exceeded.</returns>
    public bool TryForwardSignal(TreePage from, string text)
    {
        var total = _signalBytes + text.Length + RoomNotices.OverheadBytes;
        if (total > MaxSignalBytes)
            return false;

        _signalBytes = total;
        (from == Parent ? Child : Parent).Send(ForwardingNotices.Signal(Id, text));
        return true;
    }

    public bool CanCarry(int length) => IsOpen && (_inFlightBytes == 0 || _inFlightBytes + length <= _window);

    /// <summary>Expects the parent to deliver a payload. Call it for the parent's own uplink first.</summary>
    public void ExpectDelivery(ForwardedPayload payload)
    {
        _inFlightBytes += payload.Length;
        var seconds = Math.Min(
            _inFlightBytes * Parent.Downlinks.Count / TreePage.ScoreThresholds.MinBandwidth, MaxSendingTime.TotalSeconds);

        // Add the time that the parent itself may wait for a repair, so that the parent is not penalised for a failure upstream.
        var timeout = (Parent.Uplink?._longestTimeout ?? TimeSpan.Zero) + MinConfirmTimeout + TimeSpan.FromSeconds(seconds);
        _longestTimeout = timeout > _longestTimeout ? timeout : _longestTimeout;
        _inFlight.Enqueue((payload, timeout));
        payload.RetainFor(Child);
    }

    /// <summary>Records that the child has all payloads up to a number. A child that confirms falsely only loses its own repairs.</summary>
    public void Confirm(long number)
    {
        while (_inFlight.TryPeek(out var oldest) && oldest.Payload.Number <= number)
        {
            _inFlight.Dequeue();
            _inFlightBytes -= oldest.Payload.Length;
            var neededNoRepair = oldest.Payload.Confirm(Child);
            _window = neededNoRepair ? Math.Min(_window + (oldest.Payload.Length / WindowGrowthDivisor), _maxWindow) : _window / 2;
        }

        if (_inFlight.Count == 0)
            _longestTimeout = TimeSpan.Zero;
    }

    /// <summary>Tells both pages to disconnect, and sends the child its unconfirmed payloads.</summary>
    public void End()
    {
        Parent.Downlinks.Remove(this);
        Child.Uplink = null;
        var notice = ForwardingNotices.Unlink(Id);
        Child.Send(notice);
        Parent.Send(notice);
        while (_inFlight.TryDequeue(out var oldest))
            oldest.Payload.SendRepair(Child);
    }
}

/// <summary>Why a link between pages has failed.</summary>
internal enum PageLinkFailure
{
    /// <summary>The link did not open.</summary>
    Unreachable,

    /// <summary>The child reports that the link has closed.</summary>
    Closed,

    /// <summary>The child did not confirm a payload in time.</summary>
    Late,

    /// <summary>The child reports bytes that differ from those that the relay announced.</summary>
    Corrupt,
}
