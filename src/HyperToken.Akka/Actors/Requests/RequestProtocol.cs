using Akka.Actor;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Actors;

/// <summary>Connects the application's calls and handlers with the core's <see cref="RequestExchange"/>.</summary>
internal sealed class RequestProtocol(RequestHandlers handlers, CancellationToken peerStopped) : IPeerProtocol, IProtocolStop
{
    /// <summary>How long a peer that leaves waits until its running handlers have ended, and their answers have arrived.</summary>
    public static readonly TimeSpan StopTime = TimeSpan.FromSeconds(5);

    private readonly Dictionary<MessageId, PendingAsk> _asks = [];
    private readonly List<TaskCompletionSource> _idleWaits = [];
    private volatile PeerPort _peer = null!;
    private volatile bool _hasRunHandlers;
    private volatile bool _isStopping;

    public RequestHandlers Handlers => handlers;

    public IProtocolStop Stop => this;

    /// <summary>Asks another peer. Any thread may call it.</summary>
    public async Task<ReadOnlyMemory<byte>> AskAsync(
        PeerId target, string type, ReadOnlyMemory<byte> payload, TimeSpan timeout, CancellationToken stop, ChannelId? channel = null,
        string? clientId = null)
    {
        stop.ThrowIfCancellationRequested();
        var ask = new PendingAsk(target, type, payload, timeout) { Channel = channel, ClientId = clientId };

        // A stopped actor never gets the message.
        using var stopped = peerStopped.UnsafeRegister(static call => FailAsStopped((PendingAsk)call!), ask);
        Tell(ask);
        using var cancelled = stop.UnsafeRegister((_, token) => Cancel(ask, token), state: null);
        return await ask.Task.ConfigureAwait(false);
    }

    public void OnPeerStarted(PeerPort peer)
    {
        _peer = peer;
        _isStopping = false;
    }

    public bool TryHandle(object message, IActorRef sender, Instant now)
    {
        switch (message)
        {
            case PendingAsk ask:
                Send(ask);
                return true;
            case Cancelled cancelled:
                if (cancelled.Ask.Id is { } id && _asks.Remove(id))
                    _peer.CancelRequest(id);

                return true;
            case Response response:
                _peer.Respond(response.Request, response.Part, response.Payload);
                return true;
            case AwaitIdle wait:
                _idleWaits.Add(wait.Idle);
                return true;
            default:
                return false;
        }
    }

    public void OnSignal(PeerSignal signal)
    {
        if (signal is RequestCompleted completed && _asks.Remove(completed.Id, out var ask))
            ask.Complete(completed);
        else if (signal is RequestReceived received)
            OnRequest(received);
    }

    public void EndTurn()
    {
        if (_idleWaits.Count > 0 && _peer.IncomingRequests == 0)
        {
            _idleWaits.ForEach(wait => wait.SetResult());
            _idleWaits.Clear();
        }
    }

    public void OnPeerCrashed(Exception cause)
    {
        foreach (var ask in _asks.Values)
            ask.TrySetException(cause);

        _asks.Clear();
    }

    public async Task StopHandlersAsync()
    {
        var wasStopping = Interlocked.Exchange(ref _isStopping, true);
        if (wasStopping || !_hasRunHandlers)
            return;

        var wait = new AwaitIdle(new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        Tell(wait);
        await wait.Idle.Task.WaitAsync(StopTime, peerStopped).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static void FailAsStopped(PendingAsk ask) =>
        ask.TrySetException(new PeerUnavailableException("This peer has stopped before its request was answered."));

    private void Cancel(PendingAsk ask, CancellationToken token)
    {
        if (ask.TrySetCanceled(token))
            Tell(new Cancelled(ask));
    }

    private void Send(PendingAsk ask)
    {
        try
        {
            ask.Id = _peer.Ask(ask.Target, ask.Type, ask.Payload, ask.Timeout, ask.Channel, ask.ClientId);
            _asks.Add(ask.Id.Value, ask);
        }
        catch (ArgumentException invalid)
        {
            ask.TrySetException(invalid);
        }
        catch (Exception crash)
        {
            // The call is not registered yet, so OnPeerCrashed would miss it.
            ask.TrySetException(PeerRequestHandler.CrashResponse(crash).Cause);
            throw;
        }
    }

    private void OnRequest(RequestReceived received)
    {
        if (_isStopping || handlers.Find(received.Request.Type, received.Request.Request!.Channel) is not { } handler)
        {
            _peer.Respond(received.Request.Id, RequestPart.NoHandler, payload: default);
            return;
        }

        _hasRunHandlers = true;
        ThreadPool.UnsafeQueueUserWorkItem(request => _ = AnswerAsync(handler, request), received, preferLocal: false);
    }

    private async Task AnswerAsync(RequestHandler handler, RequestReceived received)
    {
        var (part, payload) = await handlers.RunAsync(handler, received).ConfigureAwait(false);
        Tell(new Response(received.Request.Id, part, payload));
    }

    private void Tell(IProtocolMessage message) => _peer.Actor.Tell(message, ActorRefs.NoSender);

    private sealed record Cancelled(PendingAsk Ask) : IProtocolMessage;

    private sealed record Response(MessageId Request, RequestPart Part, ReadOnlyMemory<byte> Payload) : IProtocolMessage;

    private sealed record AwaitIdle(TaskCompletionSource Idle) : IProtocolMessage;
}
