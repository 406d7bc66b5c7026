using Akka.Actor;
using HyperToken.TopicHosts;
using HyperToken.Topics;

namespace HyperToken.SignalR;

/// <summary>
/// Carries each <see cref="Envelope"/> of one hub between nodes. One actor receives them all. It is registered under one name for each
/// <see cref="Target"/> on this node, such as a connection, a group or a user.
/// </summary>
internal sealed class Backplane(ActorSystem system, ITopics topics, Type hub, long maxWaitingBytes = 256 << 20) : IDisposable
{
    /// <summary>The approximate memory overhead of a waiting envelope.</summary>
    private const int BytesPerSend = 512;

    private static readonly SendOptions ToOthers = new() { SkipsThisNode = true, Sender = ActorRefs.Nobody, WaitsIndefinitely = true };

    private readonly string _prefix = $"{MessageTraces.HubPrefix}{hub}/";
    private IActorRef _inbox = ActorRefs.Nobody;
    private long _waitingBytes;

    /// <param name="receive">Gets one message at a time, in the order in which each node has sent them. It must not throw.</param>
    public void Start(Action<object> receive) => _inbox = system.ActorOf(Props.Create(() => new Inbox(receive)).WithDeploy(Deploy.Local));

    /// <summary>Registers a target. The task completes when the other nodes route the target's messages to this node.</summary>
    public Task RegisterAsync(string target) => topics.RegisterAsync(_prefix + target, _inbox);

    public Task UnregisterAsync(string target) => topics.UnregisterAsync(_prefix + target, _inbox);

    /// <summary>
    /// Sends an envelope to the other nodes that have its target. The task completes immediately unless there is back-pressure.
    /// </summary>
    public Task SendAsync(Envelope envelope) => SendAsync(envelope, ToOthers with { EndsWhenAccepted = true });

    /// <summary>Like <see cref="SendAsync(Envelope)"/>, but awaits the routing. Returns false if no other node has the target.</summary>
    public Task<bool> TrySendAsync(Envelope envelope) => SendAsync(envelope, ToOthers);

    /// <summary>
    /// Returns an exception if callers that do not await their sends have queued too much. A call asks before its first envelope, so that
    /// it never fails half-way.
    /// </summary>
    public PeerBusyException? RefusalIfFull() => Volatile.Read(ref _waitingBytes) > maxWaitingBytes
        ? new($"More than {maxWaitingBytes >> 20} MiB of the messages of {hub.Name} wait for other nodes. Await earlier sends first.")
        : null;

    public void Dispose() => _inbox.Tell(PoisonPill.Instance, ActorRefs.NoSender);

    private async Task<bool> SendAsync(Envelope envelope, SendOptions options)
    {
        var bytes = envelope.ToBytes();
        Interlocked.Add(ref _waitingBytes, BytesPerSend + bytes.Length);
        try
        {
            return await topics.SendToAllAsync(_prefix + envelope.Target, bytes, options).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Add(ref _waitingBytes, -(BytesPerSend + bytes.Length));
        }
    }

    private sealed class Inbox(Action<object> receive) : UntypedActor
    {
        protected override void OnReceive(object message) => receive(message);
    }
}
