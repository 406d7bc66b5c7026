using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>
/// A message that this peer is forwarding, with its subtrees. A subtree is "open" or "unserved" until a delegate acknowledges it or this
/// peer gives it up.
/// </summary>
internal sealed class TreeMessage
{
    public TreeMessage(HeldMessage held, HopHeader header)
    {
        Held = held;
        Header = header;
    }

    public HeldMessage Held { get; }

    /// <summary>
    /// The hop header for the next hop, without the fields that differ by subtree: <see cref="Subtree.Height"/> and the regions to reach.
    /// </summary>
    public HopHeader Header { get; }

    /// <summary>All subtrees. Served ones are kept, because their delegates may be asked for help.</summary>
    public List<SubtreeTask> Subtrees { get; } = [];

    /// <summary>The number of unserved subtrees.</summary>
    public int OpenSubtreeCount { get; set; }

    /// <summary>Whether this peer published the message and some subtrees are still unserved.</summary>
    public bool IsOwnUnacknowledged { get; set; }

    /// <summary>Whether this peer published the message, and no subtree has acknowledged it.</summary>
    public bool IsOwnUnconfirmed { get; set; }

    /// <summary>Whether a contact was reached, and has not taken the message. Sending it again later would not help.</summary>
    public bool IsRefused { get; set; }

    /// <summary>Whether this peer published the message, and the message occupies the publish window.</summary>
    public bool IsOwnInFlight { get; set; }

    /// <summary>Whether this peer published the message, and a subtree that is not silent has yet to acknowledge it.</summary>
    public bool IsInReceiverBacklog { get; set; }

    /// <summary>Whether this peer has published the chunk, and it occupies the window of <see cref="Chunks.OwnChunks"/>.</summary>
    public bool IsInChunkWindow { get; set; }

    /// <summary>Whether a leaf handed the message to this peer, and some subtrees are still unserved.</summary>
    public bool IsPendingFromLeaf { get; set; }

    /// <summary>The number of subtrees that are still expected to acknowledge the message.</summary>
    public int ExpectedAcks
    {
        get
        {
            var expected = 0;
            foreach (var subtree in Subtrees)
            {
                if (subtree is { IsSilent: false, IsOpen: true })
                    expected++;
            }

            return expected;
        }
    }

    /// <summary>Returns a message's forwarding state. If there is none, it is created with this header.</summary>
    public static TreeMessage GetOrCreate(HeldMessage held, in HopHeader header)
    {
        if (held.ForwardingState is not TreeMessage message)
            held.ForwardingState = message = new TreeMessage(held, header);

        return message;
    }

    /// <summary>
    /// Returns the open subtree of this height that a contact serves or lies in, or null. One that it was asked to serve is preferred.
    /// </summary>
    /// <param name="from">The contact that sent the frame.</param>
    /// <param name="height">The height in the frame.</param>
    /// <param name="isServe">Whether the frame may answer a request to serve a subtree, which need not contain the contact.</param>
    public SubtreeTask? OpenSubtreeOf(Contact from, int height, bool isServe)
    {
        SubtreeTask? fallback = null;
        foreach (var subtree in Subtrees)
        {
            if (!subtree.IsOpen || subtree.Height != height)
                continue;
            if (isServe && subtree.Phase == SubtreePhase.AskedToServe && subtree.Delegate?.Id == from.Id)
                return subtree;
            if (fallback is null && (subtree.CanDelegateTo(from) || subtree.WasSentTo(from)))
                fallback = subtree;
        }

        return fallback;
    }

    /// <summary>Returns the open subtree that a contact was given or offered, or null.</summary>
    public SubtreeTask? SubtreeOf(Contact contact) =>
        Subtrees.Find(subtree => subtree.IsOpen && subtree.Delegate?.Id == contact.Id) ?? OfferedSubtreeOf(contact);

    /// <summary>Returns the open subtree for which a contact was offered the message, preferably in the current round, or null.</summary>
    public SubtreeTask? OfferedSubtreeOf(Contact contact)
    {
        SubtreeTask? earlier = null;
        foreach (var subtree in Subtrees)
        {
            if (subtree is not { IsOpen: true, Offers: { } offers } || offers.TriesOf(contact) == 0)
                continue;
            if (offers.IsInRound(contact))
                return subtree;

            earlier ??= subtree;
        }

        return earlier;
    }
}

/// <summary>How to start serving subtrees.</summary>
internal enum ServeMode
{
    /// <summary>Send the payload to the delegates.</summary>
    Send = 0,

    /// <summary>Send only the id first, because the message is large, or because many peers may have it.</summary>
    Offer,

    /// <summary>Offer a repaired message to the neighbours, which most likely have it; see <see cref="Tree.RepairOfferLimiter"/>.</summary>
    RepairOffer,
}
