using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Broadcast.Counting;

/// <summary>One peer's part in counting the receivers of a message: whom it has asked, and what they have answered.</summary>
/// <param name="parent">The contact that has asked this peer first, and so gets its count. Null at the origin.</param>
/// <param name="height">The height in the parent's request.</param>
/// <param name="deadline">When the count is reported even if answers are missing.</param>
internal sealed class ReachTally(Contact? parent, ushort height, Instant deadline)
{
    /// <summary>An impatient origin waits this long after the first answer, and this many times as long as that has taken.</summary>
    private static readonly TimeSpan MinPatience = TimeSpan.FromSeconds(1);
    private const int PatienceFactor = 5;

    private readonly Dictionary<PeerId, CountRequest> _requests = [];

    public Contact? Parent => parent;

    public ushort Height => height;

    public Instant Deadline { get; private set; } = deadline;

    /// <summary>When the origin began to count, if it does not wait long for peers that hang. Null after the first answer.</summary>
    public Instant? ImpatientSince { get; set; }

    /// <summary>When the open requests are looked at next.</summary>
    public Instant DueAt { get; set; } = Instant.Never;

    public IReadOnlyCollection<CountRequest> Requests => _requests.Values;

    public int OpenRequests { get; private set; }

    /// <summary>The peers that were counted through this one, which is not among them.</summary>
    public long Sum { get; private set; }

    /// <summary>The number for the parent: <see cref="Sum"/> and this peer.</summary>
    public uint Total => (uint)Math.Min(int.MaxValue, Sum + 1);

    public RollCallStage RollCall { get; set; }

    /// <summary>Whether there are signs that the tree has left peers near this one uncounted.</summary>
    public bool IsTreeInDoubt { get; set; } = height == 0;

    /// <summary>Whether a subtree was left out, because its contacts have rejected the message.</summary>
    public bool HasSkippedPeers { get; set; }

    /// <summary>Whether the parent was told that the count will follow.</summary>
    public bool IsParentWaiting { get; set; }

    public bool IsReported { get; private set; }

    /// <summary>Whether the reported count is known to leave out live peers.</summary>
    public bool IsPartial { get; private set; }

    public bool IsOwedTo(Contact contact, ushort requestedHeight) => parent?.Id == contact.Id && height == requestedHeight;

    public CountRequest? RequestTo(Contact contact) => _requests.GetValueOrDefault(contact.Id);

    /// <summary>Records that a contact is being asked. Returns false if it is too late for that, so that it must not be asked.</summary>
    public bool TryExpect(Contact contact, ushort requestedHeight, Instant now)
    {
        if (IsReported)
            return false;

        var earlier = RequestTo(contact);
        if (earlier is null or { IsOpen: false, Reached: 0, HasDeclinedPack: false })
        {
            _requests[contact.Id] = new CountRequest(contact, requestedHeight, now);
            OpenRequests++;
        }

        _requests[contact.Id].IsDelegate |= requestedHeight > 0;
        return true;
    }

    /// <summary>
    /// Handles a contact that has answered an offer of the failover with Have. Unless enough time has passed for other ways, it has the
    /// message from the delegate that has not acknowledged.
    /// </summary>
    public void OnSubstituteHasMessage(Contact substitute, Instant now)
    {
        IsTreeInDoubt = true;
        foreach (var request in Requests.Where(each => now - each.AskedAt < CountRequester.TreeWait))
            request.HasChildren |= new Subtree(request.Contact.Id, PeerId.Bits - request.Height).Contains(substitute.Id);
    }

    /// <summary>Counts peers that cannot be asked.</summary>
    public void Add(int peers) => Sum += peers;

    /// <summary>Records what is known of a contact. A late answer still counts, but nothing changes a final count above zero.</summary>
    public void Record(CountRequest request, CountState state, uint reached)
    {
        if (request is { State: CountState.Answered, Reached: > 0 } or { HasDeclinedPack: true })
            return;

        if (request.IsOpen)
            OpenRequests--;

        Sum -= request.Reached;
        request.State = state;
        request.Reached = reached;
        if (request.IsOpen)
            OpenRequests++;

        Sum += request.Reached;
    }

    /// <summary>Stops waiting for a contact. If it had begun to count, the peers that answered to it are lost with it.</summary>
    public void GiveUp(CountRequest request)
    {
        var hasBegun = request.State == CountState.Counting || request.HasChildren;
        IsTreeInDoubt |= hasBegun;
        Record(request, hasBegun ? CountState.Partial : CountState.Answered, request.Reached);
    }

    /// <summary>Brings the deadline forward once a peer is known to have the message. Returns whether it has.</summary>
    public bool TryShorten(Instant now)
    {
        if (Sum == 0 || ImpatientSince is not { } since)
            return false;

        ImpatientSince = null;
        Deadline = Instant.Min(Deadline, now + MinPatience + (PatienceFactor * (now - since)));
        return true;
    }

    public void Close(bool isCutShort)
    {
        IsReported = true;
        IsPartial = isCutShort || HasSkippedPeers || Requests.Any(request => request.State == CountState.Partial);
        _requests.Clear();
        _requests.TrimExcess();
    }
}
