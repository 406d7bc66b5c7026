using System.Text.Json;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Event;
using HyperToken.Common;
using HyperToken.Relay.Clients;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Rooms;

/// <summary>
/// Runs the <see cref="RoomClient"/> of a <see cref="ServerRoom"/>. It connects and reconnects the client to the peer's relay, and
/// dispatches events to the application. While the handler is behind, the relay's messages queue up. If the queue overflows, the session
/// reconnects and catches up from the relay's history, as a slow page does.
/// </summary>
internal sealed class RoomSession : IRoomClientOutput
{
    private const int MaxWaitingEvents = 1024;

    private static readonly TimeSpan SaveTimeout = TimeSpan.FromSeconds(10);
    private static readonly JsonDocumentOptions DocumentOptions = new() { MaxDepth = MemberMessage.MaxValueDepth };

    private readonly Lock _lock = new();
    private readonly PeerClock _clock = new();

    /// <summary>The calls of the application that wait their turn: one for each event and each request.</summary>
    private readonly Channel<Func<Task>> _events = Channel.CreateUnbounded<Func<Task>>(new() { SingleReader = true });
    private readonly TaskCompletionSource _entered = NewSignal();
    private readonly TaskCompletionSource _ended = NewSignal();
    private readonly Dictionary<ulong, TaskCompletionSource> _saves = [];
    private readonly ServerRoom _room;
    private readonly HyperTokenPeer _peer;
    private readonly RoomOptions _options;
    private readonly RoomClient _client;
    private readonly PageAnswers _answers;
    private readonly ILoggingAdapter _log;
    private LocalConnection? _connection;
    private Task _lastSubmitted = Task.CompletedTask;
    private TaskCompletionSource? _reentered;
    private TaskCompletionSource? _handlerCaughtUp;
    private int _waitingEvents;

    public RoomSession(ServerRoom room, HyperTokenPeer peer, RoomJoinOptions joinOptions, RoomOptions options)
    {
        _room = room;
        _peer = peer;
        _options = options;
        _client = new RoomClient(joinOptions, this, SharedRelayState.GenerateSecret);
        _answers = new PageAnswers(room, options, peer.Extension.LimitLog);
        _log = Logging.GetLogger(peer.Extension.System, typeof(ServerRoom));
    }

    public Task Completion => _ended.Task;

    public static JsonElement Parse(string json) => JsonElement.Parse(json, DocumentOptions);

    public static RoomPeer PeerOf(KnownPeer peer) => new(peer.Id, peer.User, Parse(peer.ProfileJson));

    public async Task EnterAsync()
    {
        _ = RunAsync();
        _ = HandleEventsAsync();
        await (await Task.WhenAny(_entered.Task, _ended.Task).ConfigureAwait(false)).ConfigureAwait(false);
    }

    public T Read<T>(Func<RoomClient, T> read)
    {
        lock (_lock)
            return read(_client);
    }

    /// <summary>Runs a send operation on the client, in call order. While disconnected, the task waits for the reconnection.</summary>
    public async Task SubmitAsync(Action<RoomClient, PeerClock> operation)
    {
        Task submitted;
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_ended.Task.IsCompletedSuccessfully, _room);
            if (!_ended.Task.IsCompleted)
                operation(_client, _clock);

            // Do not wait for a reconnection while the handler is behind: reconnecting waits for the handler, so that could deadlock.
            var isHandlerBehind = _handlerCaughtUp is not null;
            submitted = _client.IsInRoom || isHandlerBehind ? _lastSubmitted : (_reentered ??= NewSignal()).Task;
        }

        await Task.WhenAny(submitted, _ended.Task).ConfigureAwait(false);
        if (_ended.Task.IsFaulted)
            await _ended.Task.ConfigureAwait(false);
    }

    public async Task AwaitSaveAsync(CancellationToken stop)
    {
        var saved = NewSignal();
        ulong number = 0;
        lock (_lock)
        {
            if (!_ended.Task.IsCompleted)
                _saves[number = _client.RequestSave()] = saved;
        }

        try
        {
            var first = await Task.WhenAny(saved.Task, _ended.Task).WaitAsync(SaveTimeout, stop).ConfigureAwait(false);
            await first.ConfigureAwait(false);
            ObjectDisposedException.ThrowIf(!saved.Task.IsCompleted, _room);
        }
        finally
        {
            lock (_lock)
                _saves.Remove(number);
        }
    }

    public void Leave() => End(failure: null);

    void IRoomClientOutput.StartTimer(TimeSpan delay) => _ = RunTimerAsync(delay);

    void IRoomClientOutput.Saved(ulong number, string? failure)
    {
        foreach (var (_, saved) in _saves.Where(each => each.Key <= number))
            _ = failure is null ? saved.TrySetResult() : saved.TrySetException(new InvalidOperationException(failure));
    }

    void IRoomClientOutput.Send(ReadOnlyMemory<byte> message) => _lastSubmitted = _connection!.SubmitAsync(message);

    void IRoomClientOutput.Entered()
    {
        _entered.TrySetResult();
        Release(ref _reentered);
    }

    void IRoomClientOutput.Refused(string reason) => End(new InvalidOperationException($"The relay refuses the room: {reason}."));

    void IRoomClientOutput.Failed(string reason)
    {
        _log.Warning("The relay has refused a request of server code in a room: {Reason}", reason);
        Raise(() => new RoomEvent.Failed(_room, reason));
    }

    void IRoomClientOutput.Received(string from, string? user, string type, JsonElement payload, bool isBroadcast) =>
        Raise(() => new RoomEvent.Message(_room, from, user, type, payload.Clone(), isBroadcast));

    void IRoomClientOutput.Asked(AskedByPage request) => Enqueue(() => AnswerAsync(request));

    void IRoomClientOutput.Missed(string from, ulong count) =>
        Raise(() => new RoomEvent.Missed(_room, from, long.CreateSaturating(count)));

    void IRoomClientOutput.PeerChanged(KnownPeer? before, KnownPeer? now) => Raise(() =>
        now is null ? new RoomEvent.Left(_room, PeerOf(before!))
        : before is null ? new RoomEvent.Joined(_room, PeerOf(now))
        : new RoomEvent.Changed(_room, PeerOf(now)));

    void IRoomClientOutput.StateChanged(string key, string value, string? from, string? user) =>
        Raise(() => new RoomEvent.StateChanged(_room, key, value.Length == 0 ? null : Parse(value), from, user));

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static void Release(ref TaskCompletionSource? signal)
    {
        signal?.SetResult();
        signal = null;
    }

    private void Raise(Func<RoomEvent> create)
    {
        if (_options.Handler is null && _options.Receiver is null)
            return;

        var roomEvent = create();
        Enqueue(() => HandleAsync(roomEvent));
    }

    private void Enqueue(Func<Task> call)
    {
        if (_events.Writer.TryWrite(call))
            _waitingEvents++;
    }

    private async Task HandleAsync(RoomEvent roomEvent)
    {
        try
        {
            _options.Receiver?.Tell(roomEvent, ActorRefs.NoSender);
            await (_options.Handler?.Invoke(roomEvent) ?? Task.CompletedTask).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            _log.Error(failure, "The handler of a room has failed at an event {Event}", roomEvent.GetType().Name);
        }
    }

    private async Task AnswerAsync(AskedByPage request)
    {
        var response = await _answers.RespondToAsync(request).ConfigureAwait(false);
        try
        {
            await SubmitAsync((client, _) => client.SendTo(request.From, AskedByPage.ResponseType, response.Span)).ConfigureAwait(false);
        }
        catch (Exception) when (_ended.Task.IsCompleted)
        {
            // The page sees this member leave, which fails its request.
        }
    }

    private async Task RunAsync()
    {
        try
        {
            while (Connect(await ClientRelay.FindOrStartAsync(_peer).ConfigureAwait(false)) is { } connection)
            {
                await foreach (var message in connection.ReadAllAsync().ConfigureAwait(false))
                    await Receive(message).ConfigureAwait(false);

                lock (_lock)
                    _client.OnDisconnected();

                connection.Close(isGraceful: false);
            }
        }
        catch (Exception failure)
        {
            End(failure);
        }
    }

    private async Task RunTimerAsync(TimeSpan delay)
    {
        await Task.Delay(delay).ConfigureAwait(false);
        lock (_lock)
        {
            if (!_ended.Task.IsCompleted)
                _client.OnTimer();
        }
    }

    private LocalConnection? Connect(ClientRelay relay)
    {
        lock (_lock)
            return _ended.Task.IsCompleted ? null : _connection = new LocalConnection(relay, _options.User ?? "");
    }

    /// <returns>A task that completes when the event queue has capacity again.</returns>
    private Task Receive(ReadOnlyMemory<byte> message)
    {
        lock (_lock)
        {
            if (_ended.Task.IsCompleted)
                return Task.CompletedTask;

            _client.Receive(message, _clock.Now);
            if (_waitingEvents < MaxWaitingEvents)
                return Task.CompletedTask;

            // The handler may itself be waiting in SubmitAsync for the reconnection, and would then never catch up.
            Release(ref _reentered);
            return (_handlerCaughtUp = NewSignal()).Task;
        }
    }

    private async Task HandleEventsAsync()
    {
        await foreach (var call in _events.Reader.ReadAllAsync().ConfigureAwait(false))
        {
            if (_ended.Task.IsCompleted)
                return;

            await call().ConfigureAwait(false);
            lock (_lock)
            {
                if (--_waitingEvents <= MaxWaitingEvents / 2)
                    Release(ref _handlerCaughtUp);
            }
        }
    }

    private void End(Exception? failure)
    {
        lock (_lock)
        {
            if (!(failure is null ? _ended.TrySetResult() : _ended.TrySetException(failure)))
                return;

            // Reading Exception marks it as observed, because the application need not await Completion.
            if (_ended.Task.Exception is not null && _entered.Task.IsCompleted && failure is not PeerUnavailableException)
                _log.Error(failure, "Server code has lost its room");

            _connection?.Close(isGraceful: true);
            _events.Writer.Complete();
            Release(ref _handlerCaughtUp);
        }
    }
}
