using HyperToken.Messaging.Wiring;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Status;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>An input that counts against the bound of the log's mailbox, until <see cref="LogInputRead"/> releases its bytes.</summary>
internal abstract record LogInput(long Bytes) : NodeSignal;

/// <summary>
/// The broadcasts of one <see cref="Overlay.Peer.Turn"/> of the peer, and the publishers that wait until their messages are on disk.
/// </summary>
internal sealed record BroadcastsKept(LogUpdate Update, IReadOnlyList<DiskWait> Waits, long Bytes) : LogInput(Bytes);

internal sealed record LogFrameArrived(PeerId From, LogFrame Frame, long Bytes) : LogInput(Bytes);

internal sealed record LogInputRead(long Bytes) : NodeSignal;

/// <summary>The peer has lost the messages that it had not sent yet, so their publishers must not wait any longer.</summary>
internal sealed record PeerCrashed(Exception Cause) : NodeSignal;

/// <summary>A publisher's wait for one message.</summary>
/// <param name="Stream">The message's stream.</param>
/// <param name="Number">Its sequence number.</param>
/// <param name="Copies">How many files must have it, the publisher's own included.</param>
/// <param name="Timeout">The time after which the wait fails, or null.</param>
internal sealed record DiskWait(StreamId Stream, ulong Number, int Copies, TimeSpan? Timeout);

/// <summary>Sent once for each wait. The failure is null on success.</summary>
internal sealed record DiskWaitEnded(DiskWait Wait, Exception? Failure) : NodeSignal;

/// <summary>Sends a frame over an open link, or drops it.</summary>
internal sealed record SendLogFrame(PeerId To, LogFrame Frame) : NodeSignal;

/// <summary>Opens a link to a member of the cluster. If the member runs no peer, the response is <see cref="MemberHasNoPeer"/>.</summary>
internal sealed record ConnectToMember(string Node) : NodeSignal;

internal sealed record MemberHasNoPeer(string Node) : NodeSignal;

/// <summary>
/// Looks up the peers closest to an id, which serve as the directory of <see cref="LogPartners"/>. The response is
/// <see cref="DirectoryFound"/>.
/// </summary>
internal sealed record FindDirectory(PeerId Target) : NodeSignal;

internal sealed record DirectoryFound(IReadOnlyList<Contact> Closest) : NodeSignal;

/// <summary>The node has begun or undone a drain; see <see cref="NodeLifeCycle"/>.</summary>
internal sealed record DrainingChanged(bool IsDraining) : NodeSignal;

internal sealed record HoldingsChanged(IReadOnlyList<Holding> Holdings) : NodeSignal;

/// <summary>The peer leaves, and has given the log its last broadcast. The response is <see cref="LogHandedOver"/>.</summary>
internal sealed record HandOverLog : NodeSignal;

/// <summary>The file is up to date, and other nodes have the data that only this node kept, unless no node could take it.</summary>
internal sealed record LogHandedOver : NodeSignal;

/// <summary>The peer says goodbye, and its links are about to close.</summary>
internal sealed record PeerLeft : NodeSignal;

internal sealed record LogReported(LogReport Report) : NodeSignal;

/// <summary>
/// Routes a request to the log through the peer. The peer starts the log if necessary, and first passes it all earlier broadcasts.
/// </summary>
internal sealed record LogRequest(NodeSignal Request) : NodeSignal;

/// <summary>Asks for the payload of a message that this node may have. The response is <see cref="PayloadRead"/>.</summary>
internal sealed record ReadPayload(StreamId Stream, ulong Sequence, HostHandle For) : NodeSignal;

/// <summary>The payload is empty if this node lacks the message.</summary>
internal sealed record PayloadRead(HostHandle For, ReadOnlyMemory<byte> Payload) : NodeSignal;
