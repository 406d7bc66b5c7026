using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Overlay.Wiring;

namespace HyperToken.Overlay.Log;

/// <summary>An input that counts against the bound of the log's mailbox, until <see cref="LogInputRead"/> names its bytes.</summary>
internal abstract record LogInput(long Bytes) : NodeSignal;

/// <summary>The broadcasts of one turn of the peer, and the publishers among them that wait for disks.</summary>
internal sealed record BroadcastsKept(LogNews News, IReadOnlyList<DiskWait> Waits, long Bytes) : LogInput(Bytes);

internal sealed record LogFrameArrived(PeerId From, LogFrame Frame, long Bytes) : LogInput(Bytes);

internal sealed record LogInputRead(long Bytes) : NodeSignal;

/// <summary>The peer has lost the messages that it had not sent yet, so their publishers must not wait any longer.</summary>
internal sealed record PeerCrashed(Exception Cause) : NodeSignal;

/// <summary>A publisher's wait for one message.</summary>
/// <param name="Stream">The message's stream.</param>
/// <param name="Number">Its number.</param>
/// <param name="Copies">How many files must have it, the publisher's own included.</param>
/// <param name="Limit">The time after which the wait fails, or null.</param>
internal sealed record DiskWait(StreamId Stream, ulong Number, int Copies, TimeSpan? Limit);

/// <summary>Comes once for each wait. The failure is null on success.</summary>
internal sealed record DiskWaitEnded(DiskWait Wait, Exception? Failure) : NodeSignal;

/// <summary>Sends a frame over an open link, or drops it.</summary>
internal sealed record SendLogFrame(PeerId To, LogFrame Frame) : NodeSignal;

/// <summary>Opens a link to a member of the cluster. If that runs no peer, the answer is <see cref="MemberVacant"/>.</summary>
internal sealed record ConnectToMember(string Node) : NodeSignal;

internal sealed record MemberVacant(string Node) : NodeSignal;

/// <summary>Looks up the peers closest to an id. The answer is <see cref="DirectoryFound"/>.</summary>
internal sealed record FindDirectory(PeerId Target) : NodeSignal;

internal sealed record DirectoryFound(IReadOnlyList<Contact> Closest) : NodeSignal;

/// <summary>The peer leaves, and has given the log its last broadcast. The answer is <see cref="LogHandedOver"/>.</summary>
internal sealed record HandOverLog : NodeSignal;

/// <summary>The file has everything, and other nodes have what only this one kept, unless there are none to take it.</summary>
internal sealed record LogHandedOver : NodeSignal;

internal sealed record LogReported(LogReport Report) : NodeSignal;

/// <summary>
/// Takes a request to the log through the peer, which starts the log if need be and first hands it all earlier broadcasts.
/// </summary>
internal sealed record LogRequest(NodeSignal Request) : NodeSignal;
