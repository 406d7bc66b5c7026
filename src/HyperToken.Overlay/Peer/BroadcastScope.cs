using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Publishes, forwards, repairs and validates the broadcasts of one scope: the whole network, or a channel. The parts see their scope
/// only through the neighbours and the output of a <see cref="Turn"/>.
/// </summary>
internal sealed class BroadcastScope : IPeerFeature
{
    private readonly MessageMemory _memory;

    /// <param name="settings">The limits.</param>
    /// <param name="messages">Numbers this peer's messages in the scope.</param>
    /// <param name="authentication">Signs and verifies the messages of the scope.</param>
    /// <param name="neighbours">The peers of the scope that this one can send to.</param>
    /// <param name="strategy">Names the plan of this peer's messages. Without one, they take the tree plan.</param>
    /// <param name="memory">The messages that this peer has.</param>
    /// <param name="random">The peer's source of randomness.</param>
    /// <param name="scratch">Working memory.</param>
    /// <param name="onConflict">See <see cref="PayloadReceiver.OnConflict"/>.</param>
    public BroadcastScope(
        PeerSettings settings,
        MessageFactory messages,
        MessageAuthentication authentication,
        PeerNeighbours neighbours,
        ActiveStrategy? strategy,
        MessageMemory memory,
        RandomSource random,
        PeerScratch scratch,
        Action<EnvelopeBody, Turn>? onConflict = null)
    {
        _memory = memory;
        var counters = memory.Counters;
        var signatures = authentication.Signatures is { } checks ? new BroadcastSignatures(checks) : BroadcastSignatures.None;
        var broadcast = settings.KnowsWhoIsLeft ? settings.Broadcast with { KeepsWhileOffline = false } : settings.Broadcast;
        Router = new BroadcastRouter(
            broadcast, memory, random, counters, scratch, settings.Supernode, signatures, authentication.Signer, settings.DelaysAcks,
            onConflict);
        Repair = new RepairExchange(
            settings.Broadcast, memory, Router.Congestion, signatures, Router.Scores, Router.PartialMessages, random, counters,
            scratch, settings.Supernode)
        {
            Uplink = Router.Uplink,
            Offline = Router.Offline,
        };
        Router.Silence.Absence = Repair.Absence;
        Outbox = new BroadcastOutbox(settings, messages, Router, Repair, strategy, neighbours);
    }

    public BroadcastRouter Router { get; }

    public RepairExchange Repair { get; }

    public BroadcastOutbox Outbox { get; }

    /// <summary>Null until the scope has a validator, or the peer a ban.</summary>
    public BroadcastFilter? Filter => Router.Receiver.Filter;

    public Instant NextDeadline => Instant.EarliestOf(Router.NextDeadline, Repair.NextDeadline, Filter?.NextDeadline ?? Instant.Never);

    private IPeerFeature Forwarding => Router;

    public static bool Handles(Frame frame) => frame is BroadcastFrame or AckFrame or OfferFrame or HaveFrame or WantFrame or ServeFrame
        or DoneFrame or DeclineFrame or DigestFrame or FetchFrame;

    public BroadcastFilter StartFilter() => Filter ?? Router.StartFilter(OnNewMessage);

    public FrameVerdict OnPayload(Contact from, BroadcastFrame frame, LinkTrust trust, Turn turn)
    {
        var outcome = Router.Receiver.OnPayload(from, frame, trust, turn);
        Router.ReportDistrusted(turn);
        switch (outcome)
        {
            case ReceiveOutcome.Delivered or ReceiveOutcome.Repaired:
                OnNewMessage(turn);
                return FrameVerdict.NewPayload;
            case ReceiveOutcome.Duplicate or ReceiveOutcome.Refused:
                return FrameVerdict.DuplicatePayload;
            default:
                return FrameVerdict.Malformed;
        }
    }

    public bool OnFrame(Contact from, Frame frame, Turn turn) =>
        frame is DigestFrame or FetchFrame ? Repair.OnFrame(from, frame, turn) : Forwarding.OnFrame(from, frame, turn);

    public void OnSendFailed(Contact contact, Frame frame, Turn turn)
    {
        if (frame is not (DigestFrame or FetchFrame))
            Forwarding.OnSendFailed(contact, frame, turn);
    }

    public void OnSignal(PeerSignal signal, Turn turn)
    {
        Forwarding.OnSignal(signal, turn);
        Repair.OnSignal(signal, turn);
        Filter?.OnSignal(signal, turn);
    }

    public void Advance(Turn turn)
    {
        Forwarding.Advance(turn);
        Repair.Advance(turn);
        Filter?.Advance(turn);
        Router.ReportDistrusted(turn);
    }

    /// <summary>Gives up the oldest eighth of the kept messages, or else an incomplete one. Returns false if there is neither.</summary>
    public bool TryShrink(Turn turn) => _memory.TryEvictOldest() || Router.PartialMessages.TryGiveUpOldest(turn);

    /// <summary>Schedules digests for a broadcast of another peer, even a repaired one: other peers may still lack it too.</summary>
    private void OnNewMessage(Turn turn)
    {
        Repair.OnNewMessage(turn);
        Router.Archive();
    }
}
