using HyperToken.Overlay.Clients;

namespace HyperToken.Overlay.Relaying;

/// <summary>The relay's record of a data channel between two pages, and of the payloads that the child has yet to confirm.</summary>
internal sealed class PageLink
{
    /// <summary>For both ends together. Two descriptions and their candidates take a fraction of it.</summary>
    private const int MaxSignalBytes = 64 << 10;

    private static readonly TimeSpan OpenLimit = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan MinPatience = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxSendingTime = TimeSpan.FromSeconds(3);

    private readonly Queue<(ForwardedPayload Payload, TimeSpan Patience)> _owed = [];
    private readonly Instant _openBy;
    private bool _isOpenAtParent;
    private bool _isOpenAtChild;
    private int _signalBytes;

    /// <summary>The longest patience since nothing was owed.</summary>
    private TimeSpan _patience;

    private PageLink(long id, TreePage parent, TreePage child, Instant now) =>
        (Id, Parent, Child, _openBy) = (id, parent, child, now + OpenLimit);

    public long Id { get; }

    public TreePage Parent { get; }

    public TreePage Child { get; }

    public bool IsOpen => _isOpenAtParent && _isOpenAtChild;

    public int OwedBytes { get; private set; }

    /// <summary>The time at which the link has failed, unless it opens or delivers.</summary>
    public Instant Deadline => !IsOpen ? _openBy : _owed.TryPeek(out var owed) ? owed.Payload.SentAt + owed.Patience : Instant.Never;

    /// <summary>Tells two pages to connect.</summary>
    public static void Begin(long id, TreePage parent, TreePage child, Instant now)
    {
        parent.Downlinks.Add(child.Uplink = new PageLink(id, parent, child, now));
        parent.Send(ForwardingNotices.Link(id, isParent: true));
        child.Send(ForwardingNotices.Link(id, isParent: false));
    }

    public void NoteOpen(TreePage end) => (end == Parent ? ref _isOpenAtParent : ref _isOpenAtChild) = true;

    /// <summary>Passes a signal to the other end.</summary>
    /// <returns>False if the ends have signalled too much.</returns>
    public bool TrySignal(TreePage from, string text)
    {
        var total = _signalBytes + text.Length + RoomNotices.Reserve;
        if (total > MaxSignalBytes)
            return false;

        _signalBytes = total;
        (from == Parent ? Child : Parent).Send(ForwardingNotices.Signal(Id, text));
        return true;
    }

    /// <summary>Expects the parent to deliver a payload. Call it for the parent's own uplink first.</summary>
    public void Owe(ForwardedPayload payload)
    {
        OwedBytes += payload.Length;
        var seconds = Math.Min(OwedBytes * Parent.Downlinks.Count / TreePage.Minima.MinBandwidth, MaxSendingTime.TotalSeconds);

        // The parent's time begins when it would have been repaired, so that it is not blamed for its own parent.
        var patience = (Parent.Uplink?._patience ?? TimeSpan.Zero) + MinPatience + TimeSpan.FromSeconds(seconds);
        _patience = patience > _patience ? patience : _patience;
        _owed.Enqueue((payload, patience));
        payload.KeepFor(Child);
    }

    /// <summary>Notes that the child has all payloads up to a number. If that is a lie, the child itself goes without them.</summary>
    public void Confirm(long number)
    {
        while (_owed.TryPeek(out var owed) && owed.Payload.Number <= number)
        {
            _owed.Dequeue();
            OwedBytes -= owed.Payload.Length;
            owed.Payload.Confirm(Child);
        }

        if (_owed.Count == 0)
            _patience = TimeSpan.Zero;
    }

    /// <summary>Tells both pages to disconnect, and sends the child what it lacks.</summary>
    public void End()
    {
        Parent.Downlinks.Remove(this);
        Child.Uplink = null;
        var notice = ForwardingNotices.Unlink(Id);
        Child.Send(notice);
        Parent.Send(notice);
        while (_owed.TryDequeue(out var owed))
            owed.Payload.Repair(Child);
    }
}

/// <summary>Why a relay has given up a link between pages.</summary>
internal enum PageLinkFailure
{
    /// <summary>It did not open.</summary>
    Unreachable,

    /// <summary>The child says that it has closed.</summary>
    Closed,

    /// <summary>The child did not confirm a payload in time.</summary>
    Late,

    /// <summary>The child says that it has got other bytes than the relay has announced.</summary>
    Corrupt,
}
