using System.Diagnostics.CodeAnalysis;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>
/// The delivery of one message to one subtree, from the first frame until the subtree is given up or served. It is served once a peer has
/// acknowledged that it forwards the message there.
/// </summary>
internal sealed class SubtreeTask
{
    /// <summary>How often the deadline of a slow but live delegate is extended, each time for twice as long.</summary>
    private const int MaxDeadlineExtensions = 4;

    /// <summary>
    /// Extensions end this long after the payload was sent. It may have been lost, and must be sent again while it is still retained.
    /// </summary>
    private static readonly TimeSpan MaxExtendedWait = TimeSpan.FromSeconds(30);

    private readonly Contact _anchor;
    private readonly ushort _prefixLength;

    /// <param name="message">The message.</param>
    /// <param name="anchor">Any contact in the subtree.</param>
    /// <param name="prefixLength">The number of leading bits that all ids of the subtree share.</param>
    /// <param name="areAllPeersKnown">Whether the routing table most likely contains all peers of the subtree.</param>
    public SubtreeTask(TreeMessage message, Contact anchor, int prefixLength, bool areAllPeersKnown)
    {
        Message = message;
        _anchor = anchor;
        _prefixLength = (ushort)prefixLength;
        AreAllPeersKnown = areAllPeersKnown;
    }

    public TreeMessage Message { get; }

    public Subtree Subtree => new(_anchor.Id, _prefixLength);

    public ushort Height => (ushort)(PeerId.Bits - _prefixLength);

    public bool AreAllPeersKnown { get; }

    /// <summary>Whether the subtree is finished as soon as any contact in it has the message, whatever part it serves.</summary>
    public bool IsRepairOffer { get; init; }

    /// <summary>The peers of the subtree that are to be reached, or null for all.</summary>
    public RegionScope? Scope { get; init; }

    /// <inheritdoc cref="SubtreeSplit.Part.NeedsOutOfScopeDelegate"/>
    public bool NeedsOutOfScopeDelegate { get; init; }

    public SubtreePhase Phase { get; set; }

    /// <summary>The contact that was given the subtree, or null.</summary>
    public Contact? Delegate { get; set; }

    /// <summary>Whether the delegate was sent only one payload.</summary>
    public bool IsFirstTry { get; set; } = true;

    /// <summary>
    /// Whether the time until the acknowledgement is a valid round trip. It is not after a second payload (Karn's rule), after a
    /// request to serve, or if a link had to be opened.
    /// </summary>
    public bool CanMeasureRoundTrip { get; set; }

    /// <summary>
    /// Whether the contacts that were asked have sent nothing at all since they timed out. Either they are dead, or this peer is
    /// partitioned. In a busy network they would be slow, but not silent.
    /// </summary>
    public bool IsSilent { get; set; }

    public Instant SentAt { get; set; }

    /// <summary>The latest payload. Its length is zero once it has left the backlog.</summary>
    public QueuedPayload Payload { get; set; }

    /// <summary>The number of frames that the delegate had sent when it was given the subtree.</summary>
    public uint FrameCountAtSend { get; set; }

    /// <summary>How often the deadline was extended because the delegate is slow but alive.</summary>
    public int DeadlineExtensions { get; set; }

    public Instant Deadline { get; set; }

    /// <summary>The offers (of the message's id) made before the payload or after the delegate was silent, or null.</summary>
    public OfferRound? Offers { get; set; }

    public Rejections Rejections => field ??= new Rejections();

    public bool IsOpen => Phase != SubtreePhase.Served;

    public bool CanExtendDeadline(Instant now) => DeadlineExtensions < MaxDeadlineExtensions && now < SentAt + MaxExtendedWait;

    /// <summary>Counts an extension, and returns the new deadline.</summary>
    public Instant ExtendDeadline(TimeSpan timeout, Instant now)
    {
        DeadlineExtensions++;
        return Instant.Min(now + ((1 << DeadlineExtensions) * timeout), SentAt + MaxExtendedWait);
    }

    /// <summary>Whether a contact is among the peers that are to be reached.</summary>
    public bool Covers(Contact contact) => Subtree.Contains(contact.Id) && Scope.Includes(contact.Region);

    /// <summary>Whether a contact could be the delegate.</summary>
    public bool CanDelegateTo(Contact contact) => NeedsOutOfScopeDelegate ? Subtree.Contains(contact.Id) : Covers(contact);

    /// <summary>Whether a contact is the delegate and lies in the subtree. Its region is ignored: a restart may change it.</summary>
    public bool WasSentTo(Contact contact) => Delegate?.Id == contact.Id && Subtree.Contains(contact.Id);
}

/// <summary>The state of a subtree.</summary>
internal enum SubtreePhase : byte
{
    /// <summary>The payload was sent to the delegate and is not acknowledged yet.</summary>
    Sent = 0,

    /// <summary>One or more contacts were offered the message, and one of them may take over.</summary>
    Offered,

    /// <summary>A peer that has the message was asked to serve the subtree and has not acknowledged yet.</summary>
    AskedToServe,

    /// <summary>The subtree is served or given up.</summary>
    Served,
}

/// <summary>The deadlines of subtrees. Outdated entries are dropped when they reach the front.</summary>
internal sealed class SubtreeTimers
{
    private PriorityQueue<SubtreeTask, long>? _byDeadline;

    public Instant NextDeadline
    {
        get
        {
            DropEnded();
            return _byDeadline is not null && _byDeadline.TryPeek(out _, out var micros) ? new Instant(micros) : Instant.Never;
        }
    }

    /// <summary>Sets the deadline of a subtree. Earlier ones no longer count.</summary>
    public void Set(SubtreeTask task, Instant deadline)
    {
        task.Deadline = deadline;
        (_byDeadline ??= new PriorityQueue<SubtreeTask, long>()).Enqueue(task, deadline.Micros);
    }

    /// <summary>Removes and returns the next subtree whose deadline has passed.</summary>
    public bool TryTake(Instant now, [NotNullWhen(true)] out SubtreeTask? task)
    {
        DropEnded();
        task = null;
        if (_byDeadline is null || !_byDeadline.TryPeek(out _, out var micros) || micros > now.Micros)
            return false;

        task = _byDeadline.Dequeue();
        return true;
    }

    private void DropEnded()
    {
        while (_byDeadline is not null
               && _byDeadline.TryPeek(out var task, out var micros)
               && (!task.IsOpen || task.Deadline.Micros != micros))
            _byDeadline.Dequeue();
    }
}
