using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Peer;
using HyperToken.Simulation.Engine;

namespace HyperToken.Simulation.Requests;

/// <summary>One request of a simulation: what is asked, what the handler does, and what has happened.</summary>
internal sealed class SimulatedRequest
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    public required int Number { get; init; }

    public required int Asker { get; init; }

    public required int Target { get; init; }

    public required int RequestBytes { get; init; }

    public required int AnswerBytes { get; init; }

    /// <summary>The target's response.</summary>
    public required RequestPart Response { get; init; }

    /// <summary>How long the handler takes.</summary>
    public required TimeSpan HandlerTime { get; init; }

    /// <summary>The outcome in a network without faults.</summary>
    public RequestFailure? Expected => HandlerTime >= Timeout ? RequestFailure.TimedOut
        : Response == RequestPart.NoHandler ? RequestFailure.NoHandler
        : Response == RequestPart.Failed ? RequestFailure.Failed
        : null;

    /// <summary>Null if the asker was down.</summary>
    public Instant? AskedAt { get; set; }

    /// <summary>For each call of the handler, the start of the process that has made it.</summary>
    public List<Instant> HandledBy { get; } = [];

    public bool ArrivedChanged { get; set; }

    public List<(RequestCompleted Outcome, Instant At)> Ends { get; } = [];

    public byte[] Payload => BytesOf(RequestBytes, salt: 1);

    public byte[] Answer => BytesOf(AnswerBytes, salt: 2);

    public void Respond(LocalPeer target, MessageId id, Instant now) =>
        target.Run(turn => target.Peer.Features.Requests.Respond(id, Response, Response == RequestPart.Answer ? Answer : [], turn), now);

    public override string ToString() => FormattableString.Invariant($"request {Number} of peer {Asker} to peer {Target}");

    private byte[] BytesOf(int length, ulong salt) =>
        [.. Enumerable.Range(0, length).Select(index => (byte)StatelessRandom.Bits(salt, (ulong)Number, (ulong)index))];
}
