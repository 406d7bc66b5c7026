using System.Diagnostics.CodeAnalysis;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// Flow control for a peer's own messages. The gate closes while more than half of the links used by the last message are full,
/// while acknowledgements are late, or while too many messages are unacknowledged. So a few slow receivers never block a publisher, but
/// it cannot overrun receivers that are all slow. The number of waiting messages and their waiting time are limited. Beyond these limits
/// the peer is busy.
/// </summary>
/// <typeparam name="TMessage">The data that the host needs to publish a message later.</typeparam>
internal sealed class PublishGate<TMessage>
{
    private readonly PublishSettings _settings;
    private readonly Queue<(TMessage Message, Instant Since)> _waiting = new();

    /// <summary>Creates an open gate.</summary>
    public PublishGate(PublishSettings settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        _settings = settings;
    }

    /// <summary>The number of waiting messages.</summary>
    public int Waiting => _waiting.Count;

    /// <summary>The time at which the oldest waiting message expires.</summary>
    public Instant NextDeadline => _waiting.TryPeek(out var oldest) ? oldest.Since + _settings.MaxWait : Instant.Never;

    /// <summary>The oldest waiting message. There must be one.</summary>
    internal TMessage Oldest => _waiting.Peek().Message;

    /// <summary>Decides what happens to a new message. It never overtakes waiting ones.</summary>
    public PublishVerdict Enter(TMessage message, in FanOutLoad load, Instant now)
    {
        if (_waiting.Count == 0 && IsOpen(load))
            return PublishVerdict.Publish;
        if (_waiting.Count >= _settings.MaxWaiting)
            return PublishVerdict.Busy;

        _waiting.Enqueue((message, now));
        return PublishVerdict.Wait;
    }

    /// <summary>
    /// Removes and returns the oldest waiting message if it can be published now. Publishing it changes the load, so pass the
    /// new load to the next call.
    /// </summary>
    public bool TryRelease(in FanOutLoad load, [MaybeNullWhen(false)] out TMessage message)
    {
        message = default;
        if (_waiting.Count == 0 || !IsOpen(load))
            return false;

        message = _waiting.Dequeue().Message;
        return true;
    }

    /// <summary>Removes and returns the oldest waiting message if it has waited too long.</summary>
    public bool TryExpire(Instant now, [MaybeNullWhen(false)] out TMessage message)
    {
        message = default;
        if (_waiting.Count == 0 || NextDeadline > now)
            return false;

        message = _waiting.Dequeue().Message;
        return true;
    }

    private bool IsOpen(in FanOutLoad load) =>
        !load.IsWindowFull && 2 * load.FullLinks <= load.Links && load.Unacknowledged < _settings.MaxUnacknowledged;
}

/// <summary>What happens to a message that is to be published.</summary>
internal enum PublishVerdict
{
    /// <summary>Publish it now.</summary>
    Publish = 0,

    /// <summary>It waits in the gate.</summary>
    Wait,

    /// <summary>Reject it, because too many messages are waiting.</summary>
    Busy,
}

/// <summary>The load that a peer's own messages put on its links.</summary>
/// <param name="Links">The number of open links over which the peer sent its last message.</param>
/// <param name="FullLinks">The number of these links with a full queue.</param>
/// <param name="Unacknowledged">
/// The number of the peer's messages that are not fully acknowledged. It is 0 for plans without acknowledgements.
/// </param>
internal readonly record struct FanOutLoad(int Links, int FullLinks, int Unacknowledged = 0)
{
    /// <summary>
    /// Whether acknowledgements are so late that the next message should wait; see <see cref="BroadcastRouter.IsWindowFull"/>.
    /// </summary>
    public bool IsWindowFull { get; init; }
}
