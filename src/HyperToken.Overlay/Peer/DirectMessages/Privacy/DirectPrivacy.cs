using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Keeps the application's direct messages from the peers on their way (docs/explanation/security.md). A message is readable only on an
/// encrypted link to its target. For any other contact it is sealed, and waits until the target has told its key. That also shows that the
/// target can open it.
/// </summary>
internal sealed class DirectPrivacy(DirectRouter router, PairKeys keys, PeerSettings settings)
{
    private readonly KeyWaits _waits = new(settings);

    /// <summary>The number of this peer's messages that wait for a key.</summary>
    public int Waiting => _waits.Count;

    /// <summary>The messages of relays and topics are left to their own rules, because those peers read them anyway.</summary>
    public static bool Covers(EnvelopeBody message) =>
        message.Request is not null || (message.ClientId is null && InternalMessageTypes.IsForApplication(message.Type, clientId: null));

    public static bool IsKeyMessage(EnvelopeBody message) =>
        message is { Type: PairKeys.KeyWantedType or PairKeys.KeyType, ClientId: null };

    public static bool IsSealed(EnvelopeBody message) => message is { Type: PairKeys.SealedType, ClientId: null };

    /// <summary>
    /// Gives a message the frame that a contact may see. Returns false if the message has to wait for a key, or has ended.
    /// </summary>
    public bool TryPrepare(Route route, Contact to, Turn turn)
    {
        var message = route.PrivateMessage!;
        if (to.Id == route.Frame.Target && !settings.HasPlainLinks)
        {
            // The link proves the origin. A signature would cost a request more than all else.
            route.FrameForTarget ??= message.Request is null ? router.SignedFrameOf(route, message, turn) : route.Frame;
            return true;
        }

        if (keys.Find(route.Frame.Target) is { } key)
            route.SealedFrame ??= router.SignedFrameOf(route, keys.Seal(message, route.Frame.Envelope.Bytes.Span, key), turn);

        if (route.SealedFrame is not null)
            return true;

        WaitForKey(route, turn);
        return false;
    }

    /// <summary>Returns the message inside a sealed one, or null if its origin has not sealed it.</summary>
    public EnvelopeBody? TryOpen(EnvelopeBody sealedMessage, Contact from, int hops)
    {
        var message = keys.TryOpen(sealedMessage);
        if (message is not null)
            NoteWayBack(keys.Find(message.Origin)!, from, hops);

        return message;
    }

    /// <inheritdoc cref="ReplayGuard.TryAdd"/>
    public bool IsNew(EnvelopeBody message, long generation) => keys.Find(message.Origin)?.Replays.TryAdd(message, generation) != false;

    /// <summary>Learns the key of a message's origin. Returns false if the message holds no such key.</summary>
    public bool OnKeyMessage(EnvelopeBody message, Contact from, int hops, Turn turn)
    {
        if (keys.FindOrAgree(message.Origin, message.Payload.Span) is not { } key)
            return false;

        NoteWayBack(key, from, hops);
        if (message.Type == PairKeys.KeyWantedType)
            router.SendKey(message.Origin, PairKeys.KeyType, keys.Point, turn);

        router.Resume(_waits.TakeAll(message.Origin), turn);
        return true;
    }

    /// <summary>Processes the outcome of the question for a peer's key.</summary>
    public void OnAsked(in PeerId target, SendOutcome outcome, Turn turn)
    {
        if (outcome != SendOutcome.Delivered)
        {
            // The request for the key may have arrived, but the messages themselves have not left.
            GiveUp(target, outcome is SendOutcome.Busy or SendOutcome.Rejected ? outcome : SendOutcome.NoRoute, turn);
        }
        else if (_waits.Find(target) is { } wait)
        {
            wait.IsAsked = true;
            foreach (var route in wait.Routes)
                router.Prolong(route, turn.Now);
        }
    }

    /// <summary>Handles the deadline of a message that waits for a key. The question has a deadline of its own.</summary>
    public void OnDeadline(Route route, Turn turn)
    {
        if (_waits.Find(route.Frame.Target)!.IsAsked)
            GiveUp(route.Frame.Target, SendOutcome.NoKey, turn);
        else
            router.Prolong(route, turn.Now);
    }

    /// <summary>
    /// Returns a linked contact that is known to reach a peer. A leaf that has just joined can be answered that way before its locate
    /// record is stored.
    /// </summary>
    public Contact? WayBackTo(in PeerId target, PeerNeighbours neighbours) =>
        keys.Find(target)?.WayBack is { } contact && neighbours.HasLink(contact.Id) ? contact : null;

    public void ForgetWayBack(in PeerId target) => keys.Find(target)?.WayBack = null;

    public void Forget(Route route) => _waits.Remove(route);

    private static void NoteWayBack(PairKey key, Contact from, int hops) => key.WayBack = hops == 2 ? from : null;

    private void WaitForKey(Route route, Turn turn)
    {
        if (route.PlaceInKeyWait is not null)
            return;

        if (_waits.IsFull)
            router.GiveUp(route, SendOutcome.Busy, turn);
        else if (_waits.Add(route))
            router.SendKey(route.Frame.Target, PairKeys.KeyWantedType, keys.Point, turn);
    }

    private void GiveUp(in PeerId target, SendOutcome outcome, Turn turn)
    {
        foreach (var route in _waits.TakeAll(target))
            router.GiveUp(route, outcome, turn);
    }
}
