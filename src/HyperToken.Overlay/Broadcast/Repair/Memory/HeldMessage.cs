using HyperToken.Overlay.Broadcast.Counting;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>A message that a peer keeps to send it again. It is small, because there is one for every peer and message.</summary>
internal sealed class HeldMessage
{
    private const long TicksPerTenth = TimeSpan.TicksPerSecond / 10;
    private const int HousekeepingFlag = 0x80;
    private Envelope _envelope;

    /// <summary>Two properties share this byte, because a further one would make every instance eight bytes longer.</summary>
    private byte _flags;

    internal HeldMessage(Envelope envelope, Instant receivedAt, TimeSpan arrivalAge, MessageForm form = MessageForm.Whole)
    {
        _envelope = envelope;
        ReceivedAt = receivedAt;
        Form = form;
        ArrivalAgeTenths = (ushort)Math.Clamp(arrivalAge.Ticks / TicksPerTenth, 0, ushort.MaxValue);
    }

    /// <summary>The message's id.</summary>
    public MessageId Id => _envelope.Id;

    /// <summary>The encoded message. If its bytes are in the archive of older messages, reading this property copies them out.</summary>
    public Envelope Envelope => RestoreFromArchive();

    /// <summary>The message's stream.</summary>
    public StreamId Stream => _envelope.Stream;

    /// <summary>The message's number in its stream.</summary>
    public ulong Sequence => _envelope.Sequence;

    /// <summary>The time at which this peer received or published the message.</summary>
    public Instant ReceivedAt { get; }

    /// <summary>Whether the message is whole or a chunk, and the state of its signature.</summary>
    /// <remarks>
    /// <see cref="RingEntry"/> caches that all contacts may get a <see cref="MessageForm.Whole"/> message. So that form must never change
    /// to one that <see cref="MaySend"/> restricts.
    /// </remarks>
    internal MessageForm Form { get; private set; }

    /// <summary>Whether this peer has published it, and it matters only to the overlay, such as a relay's heartbeat.</summary>
    internal bool IsOwnHousekeeping
    {
        get => (_flags & HousekeepingFlag) != 0;
        set => _flags = (byte)(value ? _flags | HousekeepingFlag : _flags & ~HousekeepingFlag);
    }

    /// <summary>Why this peer's leaves do not get this chunk.</summary>
    internal Withholding Withholding
    {
        get => (Withholding)(_flags & ~HousekeepingFlag);
        set => _flags = (byte)((_flags & HousekeepingFlag) | (int)value);
    }

    /// <summary>What looks after a message of this peer that no other peer is known to have, unless that is its tree.</summary>
    internal Custody Custody { get; set; }

    /// <summary>The age on arrival in tenths of a second.</summary>
    internal ushort ArrivalAgeTenths { get; }

    /// <summary>The number of messages: more than one for a pack.</summary>
    internal int Count => _envelope.Count;

    /// <inheritdoc cref="Envelope.Range"/>
    internal SequenceRange Range => _envelope.Range;

    internal EnvelopeIds Ids => _envelope.Ids;

    /// <inheritdoc cref="Envelope.Length"/>
    internal int Length => _envelope.Length;

    /// <summary>Whether the message is a part of a large one.</summary>
    internal bool IsChunk => Form is MessageForm.Chunk or MessageForm.Parity;

    /// <summary>Whether the envelope has whole messages that applications and logs may get.</summary>
    internal bool IsWhole => Form is MessageForm.Whole or MessageForm.Unchecked or MessageForm.Unsigned or MessageForm.OwnUnsigned;

    /// <summary>The id under which the application knows the message. For a chunk, it is the id of the whole message.</summary>
    internal MessageId WholeId => IsChunk && Envelope.TryOpen(out var chunk) ? chunk.WholeId : Id;

    /// <summary>The number of hops to this peer, or 0 at the origin.</summary>
    internal byte Hops { get; set; }

    /// <summary>The count of reached peers, or null unless this peer takes part in one.</summary>
    internal ReachTally? Reach { get; set; }

    /// <summary>Tree plan: this peer forwards or has forwarded the message to its routing table's buckets below this index.</summary>
    internal ushort ServedHeight { get; set; }

    /// <summary>Tree plan: the peers that <see cref="ServedHeight"/> applies to, or null for all.</summary>
    internal RegionScope? Scope { get; set; }

    /// <summary>Tree plan: the state of forwarding, or null if nothing is left to do.</summary>
    internal object? ForwardingState { get; set; }

    /// <summary>Moves the bytes into a <see cref="MessageArchive"/>, where they stay until <see cref="Envelope"/> is read.</summary>
    internal void MoveToArchive(Memory<byte> destination)
    {
        _envelope.Bytes.CopyTo(destination);
        _envelope = _envelope.WithBuffer(destination, isArchived: true);
    }

    /// <summary>Drops the decoded content, and leaves the encoded bytes in place.</summary>
    internal void DropDecodedContent() => _envelope = _envelope.WithoutDecodedContent();

    /// <summary>Takes the bytes out of the archive, if they are there.</summary>
    internal Envelope RestoreFromArchive() =>
        _envelope.IsArchived ? _envelope = _envelope.WithBuffer(_envelope.Bytes.ToArray(), isArchived: false) : _envelope;

    /// <summary>Records the result of a postponed check of the signature.</summary>
    internal void RecordVerification(bool isGenuine) => Form = isGenuine ? MessageForm.Whole : MessageForm.Forged;

    /// <summary>Records that this peer publishes the message without a signature.</summary>
    internal void PostponeSignature() => Form = MessageForm.OwnUnsigned;

    /// <summary>Adds the postponed signature. This replaces the envelope, because links may be reading the old one.</summary>
    internal void Sign(MessageSigner signer)
    {
        _envelope = _envelope.WithBuffer(signer.SignLate(Envelope).Bytes, isArchived: false);
        Form = MessageForm.Whole;
    }

    /// <summary>
    /// Releases the message's space in the archive. The bytes are copied out only if the message is still being forwarded or counted.
    /// </summary>
    internal void LeaveArchive()
    {
        var isInUse = ForwardingState is not null || Custody is Custody.Uplink or Custody.Offline || Reach is { IsReported: false };
        if (_envelope.IsArchived)
            _envelope = isInUse ? RestoreFromArchive() : _envelope.WithBuffer(default, isArchived: false);
    }

    /// <summary>Whether a contact may get the message, given whether it accepts messages without a signature.</summary>
    internal bool MaySend(bool acceptsUnsigned) => Form != MessageForm.Forged && (acceptsUnsigned || Form != MessageForm.Unsigned);

    /// <summary>Whether the digests for a contact list the message.</summary>
    internal bool MayListFor(DigestRecipient recipient) =>
        MaySend(recipient.AcceptsUnsigned) && (recipient.IsLeaf ? Withholding == Withholding.None : Withholding != Withholding.AsJunk);

    /// <summary>
    /// Returns the header for sending the message by repair. Its <c>TimeToLive</c> field carries the age in seconds, so that no peer
    /// treats the message as just published.
    /// </summary>
    internal HopHeader RepairHeader(Instant now) =>
        new(Id, BroadcastPlan.Repair, (byte)Math.Min(byte.MaxValue, (long)Math.Ceiling(AgeAt(now).TotalSeconds)), Hops: 1);

    /// <summary>
    /// Returns the age for the header of a payload, in seconds. A peer that gets the message late must not treat it as just published.
    /// </summary>
    internal byte AgeForHeader(Instant now)
    {
        var age = AgeAt(now).TotalSeconds;
        return age < 1 ? (byte)0 : (byte)Math.Min(HopHeader.MaxAge, Math.Floor(age) + 1);
    }

    /// <summary>Returns the message's known age: the time since it arrived here, plus its age on arrival.</summary>
    internal TimeSpan AgeAt(Instant now) => now - ReceivedAt + FromTenths(ArrivalAgeTenths);

    internal static TimeSpan FromTenths(ushort tenths) => new(tenths * TicksPerTenth);
}

/// <summary>See <see cref="HeldMessage.Custody"/>.</summary>
internal enum Custody : byte
{
    None = 0,

    /// <summary>This peer has published it as a leaf, and no supernode has acknowledged it yet.</summary>
    Uplink,

    /// <summary>Its receivers do not acknowledge it, so the <see cref="Offline.SilenceWatch"/> waits for any sign of life.</summary>
    Unanswered,

    /// <summary>It is in the <see cref="Offline.OfflineBacklog"/>.</summary>
    Offline,
}

/// <summary>See <see cref="HeldMessage.Withholding"/>.</summary>
internal enum Withholding : byte
{
    None = 0,

    /// <summary>The validator has yet to judge the chunk's message.</summary>
    UntilVerdict,

    /// <summary>The message is junk. No digest lists the chunk, but a server that lacks it for its own verdict can fetch it.</summary>
    AsJunk,
}

/// <summary>The form in which a message is kept.</summary>
internal enum MessageForm : byte
{
    /// <summary>The message travels whole.</summary>
    Whole = 0,

    /// <summary>A chunk of a large message.</summary>
    Chunk,

    /// <summary>A parity chunk of a large message.</summary>
    Parity,

    /// <summary>
    /// A whole message received from its origin over a trusted link. Its signature must be verified before it is forwarded.
    /// </summary>
    Unchecked,

    /// <summary>A message whose postponed verification failed. It is never forwarded, because receivers would blame this peer.</summary>
    Forged,

    /// <summary>
    /// A whole, unsigned message from a member of a <see cref="ClosedCluster"/>. This peer forwards it only to other members.
    /// </summary>
    Unsigned,

    /// <summary>An unsigned message of this peer. It is signed when a peer outside the closed cluster requests it.</summary>
    OwnUnsigned,
}
