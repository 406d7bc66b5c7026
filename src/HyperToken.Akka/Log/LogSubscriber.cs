using Akka;
using Akka.Actor;
using Akka.Event;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;

namespace HyperToken.Log;

/// <summary>Hands the messages of a named subscription to an actor: one of the application, or the source of a stream.</summary>
/// <param name="peer">The peer.</param>
/// <param name="filter">Chooses and reads the messages.</param>
/// <param name="name">The subscription's name.</param>
/// <param name="actor">The actor.</param>
/// <param name="isStream">Whether it is the source of a stream, which loses nothing and has to be completed.</param>
internal sealed class LogSubscriber(HyperTokenPeer peer, IMessageFilter filter, string name, IActorRef actor, bool isStream) : IHostedSubscriber
{
    public const int MaxNameLength = LogFrame.MaxNameLength;

    private readonly ILoggingAdapter _log = Logging.GetLogger(peer.Extension.System, typeof(LogSubscriber));
    private readonly TaskCompletionSource<Exception?> _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _registered = Task.CompletedTask;
    private volatile bool _isStopping;

    public SubscriptionKey Key { get; } = new(filter.Topic, name);

    public IActorRef Actor => actor;

    public bool MayLoseMessages => !isStream;

    public bool HasEnded { get; private set; }

    /// <exception cref="ArgumentException">The text cannot name a subscription or its topic.</exception>
    public static void CheckName(string text, string parameter)
    {
        ArgumentException.ThrowIfNullOrEmpty(text, parameter);
        if (text.Length > MaxNameLength)
            throw new ArgumentException($"The {parameter} of a named subscription or a group can have at most {MaxNameLength} characters.", parameter);
    }

    public LogSubscriber Subscribe(SubscriptionStart start)
    {
        var now = peer.Log.Now;
        var ago = peer.Extension.Clock.Calendar.GetUtcNow() - start.Time ?? TimeSpan.Zero;
        var since = Instant.Max(Instant.Zero, Instant.Min(now, now + -ago));
        _registered = filter.RegisterAsync(name, this);
        peer.Actor.Tell(new LogActor.Subscribe(this, new ReaderStart(since, now)), ActorRefs.NoSender);
        return this;
    }

    /// <summary>Ends when the cursor is saved for the first time. In a cluster that takes until the node has joined.</summary>
    public async Task BegunAsync()
    {
        using var stopped = peer.Stopped.Register(OnEnded);
        if (await _begun.Task.ConfigureAwait(false) is { } failure)
            throw failure;

        await _registered.ConfigureAwait(false);
    }

    public void Refuse(Exception cause)
    {
        _log.Error("Subscription {Subscription} cannot begin: {Cause}", Key, cause.Message);
        _begun.TrySetResult(cause);
        filter.Unregister(name, this);
        if (isStream)
            actor.Tell(new Status.Failure(cause), ActorRefs.NoSender);
    }

    public bool Wants(EnvelopeBody message) => filter.Wants(message);

    public void OnBegun(bool isNew)
    {
        _log.Info("Subscription {Subscription} {Outcome}", Key, isNew ? "has no earlier cursor, and begins anew" : "goes on from its cursor");
        _begun.TrySetResult(null);
    }

    public bool TryDeliver(Delivery delivery, bool mayBeRepeated)
    {
        if (filter.Read(delivery.Message) is not var (content, sender))
            return false;

        var received = Confirmable.Of(content, mayBeRepeated, Confirm);
        actor.Tell(isStream ? new Buffered(this, delivery, received) : received, sender);
        return true;

        void Confirm()
        {
            delivery.Confirm();
            peer.Log.Wake();
        }
    }

    public void OnGap(LogGap gap) => actor.Tell(SubscriptionGap.Of(Key, gap), ActorRefs.NoSender);

    public void OnStopping() => _isStopping = true;

    public void OnEnded()
    {
        (HasEnded, _isStopping) = (true, true);
        filter.Unregister(name, this);
        _begun.TrySetResult(new PeerUnavailableException($"Subscription {Key} has ended before it began: the peer or the subscriber has stopped, or another subscriber has its name."));
        if (isStream)
            actor.Tell(new Status.Success(Done.Instance), ActorRefs.NoSender);
    }

    private void Return(Delivery delivery)
    {
        delivery.IsReturned = true;
        peer.Log.Wake();
    }

    /// <summary>A message in the buffer of a stream's source.</summary>
    internal sealed class Buffered(LogSubscriber subscriber, Delivery delivery, Confirmable message) : INoSerializationVerificationNeeded
    {
        /// <summary>Returns null once the subscription stops: the message might not be confirmed in time, and would be handled twice.</summary>
        public Confirmable? Take()
        {
            if (!subscriber._isStopping)
                return message;

            subscriber.Return(delivery);
            return null;
        }
    }
}

/// <summary>A subscriber as the log's actor knows it.</summary>
internal interface IHostedSubscriber : ILogSubscriber
{
    SubscriptionKey Key { get; }

    /// <summary>The subscription loses its subscriber when this actor stops.</summary>
    IActorRef Actor { get; }

    /// <summary>The subscription cannot begin.</summary>
    void Refuse(Exception cause);
}

/// <summary>Chooses the broadcasts of a named subscription, and makes objects of them.</summary>
internal interface IMessageFilter
{
    /// <summary>The topic, or empty for a peer's handler.</summary>
    string Topic { get; }

    bool Wants(EnvelopeBody message);

    /// <summary>Tells publishers that a log wants the messages. The task ends when they know.</summary>
    Task RegisterAsync(string name, LogSubscriber subscriber) => Task.CompletedTask;

    void Unregister(string name, LogSubscriber subscriber)
    {
    }

    /// <summary>Returns null if this node cannot read the message.</summary>
    (object Content, IActorRef? Sender)? Read(EnvelopeBody message);
}

/// <summary>Chooses the broadcasts that a peer's handlers get.</summary>
internal sealed class ApplicationFilter : IMessageFilter
{
    public string Topic => "";

    public bool Wants(EnvelopeBody message) => default(Interest).Covers(message.Type, message.ClientId);

    public (object Content, IActorRef? Sender)? Read(EnvelopeBody message) => (message, ActorRefs.NoSender);
}
