namespace HyperToken.Overlay.Wire;

/// <summary>The kind of a frame, which is its second byte. Values are never reused.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum FrameKind : byte
{
    /// <summary>The sender's contact record. Protobuf.</summary>
    Hello = 1,

    /// <summary>Asks whether the receiver is alive. Fixed layout.</summary>
    Ping = 2,

    /// <summary>Answers a ping. Fixed layout.</summary>
    Pong = 3,

    /// <summary>Asks for the contacts closest to an id. Protobuf.</summary>
    FindNode = 4,

    /// <summary>Answers a FindNode. Protobuf.</summary>
    FindNodeReply = 5,

    /// <summary>A broadcast message: a fixed hop header, then the envelope.</summary>
    Broadcast = 6,

    /// <summary>A message for one peer: a fixed header, then the envelope.</summary>
    Route = 7,

    /// <summary>Reports whether a routed message was delivered. Fixed layout.</summary>
    RouteResult = 8,

    /// <summary>The sender leaves the network. Fixed layout.</summary>
    Goodbye = 9,

    /// <summary>Tree plan: acknowledges a payload. Fixed layout.</summary>
    Ack = 10,

    /// <summary>Tree plan: asks whether the receiver has a message. Fixed layout.</summary>
    Offer = 11,

    /// <summary>Tree plan: the sender has the offered message. Fixed layout.</summary>
    Have = 12,

    /// <summary>Tree plan: the sender needs the offered message. Fixed layout.</summary>
    Want = 13,

    /// <summary>Tree plan: asks the receiver to serve a subtree, that is, to forward a message to it. Fixed layout.</summary>
    Serve = 14,

    /// <summary>Acknowledged broadcast: the sender has served its whole subtree. Fixed layout.</summary>
    Done = 15,

    /// <summary>Repair: lists the messages that the sender has. Protobuf.</summary>
    Digest = 16,

    /// <summary>Repair: lists the messages that the sender requests. Protobuf.</summary>
    Fetch = 17,

    /// <summary>A leaf attaches to a supernode, or renews its attachment. Fixed layout.</summary>
    Register = 18,

    /// <summary>Answers a Register. Protobuf.</summary>
    Registered = 19,

    /// <summary>Ends the attachment between a leaf and a supernode. Fixed layout.</summary>
    Detach = 20,

    /// <summary>Announces the sender's role and load. Protobuf.</summary>
    Announce = 21,

    /// <summary>Asks a leaf to become a supernode. Fixed layout.</summary>
    Invite = 22,

    /// <summary>A leaf that wants to become a supernode asks a supernode for confirmation. Fixed layout.</summary>
    Candidate = 23,

    /// <summary>Answers a Candidate. Fixed layout.</summary>
    Confirm = 24,

    /// <summary>Asks the receiver to keep a record. Protobuf.</summary>
    Store = 26,

    /// <summary>Answers a Store. Fixed layout.</summary>
    StoreReply = 27,

    /// <summary>Asks for the record of an id. Fixed layout.</summary>
    FindRecord = 28,

    /// <summary>Answers a FindRecord. Protobuf.</summary>
    FindRecordReply = 29,

    /// <summary>
    /// Asks the receiver to keep a claim. Protobuf.
    /// </summary>
    KeepClaim = 32,

    /// <summary>Asks for the claims of a key. Fixed layout.</summary>
    FindClaims = 33,

    /// <summary>Answers a KeepClaim or a FindClaims. Protobuf.</summary>
    KeptClaims = 34,

    /// <summary>Lists claims that the receiver should keep, too. Fixed layout.</summary>
    ClaimDigest = 35,

    // Protocols on top of the overlay have 36 and 37.

    /// <summary>Asks the receiver to dial the sender. Protobuf. Sent only to peers that advertise support in their hello.</summary>
    DialBack = 38,

    /// <summary>Answers a DialBack. Protobuf.</summary>
    DialBackResult = 39,

    /// <summary>
    /// Tree plan: the sender does not forward a message. Fixed layout. Sent only to peers that advertise support in their hello.
    /// </summary>
    Decline = 40,

    /// <summary>Asks a keeper what it has in ranges of keys. Protobuf. Sent only to a keeper that has said that it compares.</summary>
    CompareClaims = 48,

    /// <summary>Answers a CompareClaims. Protobuf.</summary>
    ClaimRanges = 49,

    /// <summary>A channel's id, then another frame. Sent only to peers that advertise support in their hello.</summary>
    Channel = 50,

    /// <summary>In a channel: travels to its keepers. Protobuf.</summary>
    Visit = 51,

    /// <summary>In a channel: answers a <see cref="Visit"/>. Protobuf.</summary>
    VisitReply = 52,

    /// <summary>In a channel: the sender takes part. Protobuf.</summary>
    Greeting = 53,

    /// <summary>In a channel: answers a <see cref="Greeting"/>. Protobuf.</summary>
    GreetingReply = 54,

    /// <summary>In a channel: a leaf asks its supernode to carry it. Protobuf.</summary>
    Carry = 55,

    /// <summary>In a channel: answers a <see cref="Carry"/>. Protobuf.</summary>
    CarryReply = 56,

    /// <summary>In a channel: asks for some members. Protobuf.</summary>
    ListMembers = 57,

    /// <summary>In a channel: answers a <see cref="ListMembers"/>. Protobuf.</summary>
    MemberList = 58,

    /// <summary>Measures lost frames, or answers that. Protobuf. Sent only to peers that advertise support in their hello.</summary>
    LossProbe = 59,
}
