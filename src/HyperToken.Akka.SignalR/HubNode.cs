using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.Logging;

namespace HyperToken.SignalR;

/// <summary>One hub on one node. It serves its own connections directly, and reaches remote connections through the backplane.</summary>
internal sealed class HubNode : IDisposable
{
    /// <summary>How often a request checks that its connection still exists. A node that has crashed never answers.</summary>
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(2);

    private readonly Backplane _backplane;
    private readonly IHubProtocol[] _protocols;
    private readonly ILogger _log;
    private readonly ClientTable _clients;
    private readonly string _self = Target.NewNode();
    private readonly Task _replyTargetRegistered;

    public HubNode(Backplane backplane, IHubProtocol[] protocols, ILogger log)
    {
        _backplane = backplane;
        _protocols = protocols;
        _log = log;
        _clients = new ClientTable(backplane);
        backplane.Start(new EnvelopeHandler(backplane, _clients, Calls, protocols, log).Handle);
        _replyTargetRegistered = backplane.RegisterAsync(_self);
    }

    public PendingCalls Calls { get; } = new();

    public Task ConnectAsync(HubConnectionContext connection) => _clients.AddAsync(new Client(connection, TimeProvider.System, _log));

    public Task DisconnectAsync(HubConnectionContext connection) =>
        _clients.Find(Target.Connection(connection.ConnectionId)) is { } client ? _clients.RemoveAsync(client) : Task.CompletedTask;

    /// <summary>
    /// Sends a message to the connections of each <see cref="Target"/>, on all nodes. The task completes when the local connections and the
    /// backplane have accepted the message.
    /// </summary>
    public Task SendAsync(string[] targets, string method, object?[] args, IReadOnlyList<string> excluded, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
            return Task.FromCanceled(cancellation);
        if (_backplane.RefusalIfFull() is { } refusal)
            return Task.FromException(refusal);

        var message = new SerializedHubMessage(new InvocationMessage(method, args));
        SerializedMessage[]? serialized = null;
        List<Task> steps = [];
        foreach (var target in targets)
        {
            // A connection exists on only one node, so a local one needs no backplane.
            var local = Target.IsConnection(target) ? _clients.Find(target) : null;
            if (local is null)
            {
                serialized ??= Serialize(message);
                steps.Add(_backplane.SendAsync(new Envelope(EnvelopeKind.Send, target) { Excluded = excluded, Serialized = serialized }));
            }

            // Only a message with one receiver waits for its write, because that holds up nobody else.
            steps.Add(targets is [_] && local is not null ? local.WriteAsync(message) : _clients.QueueAsync(target, message, excluded));
        }

        return Task.WhenAll(steps).WaitAsync(cancellation);
    }

    /// <summary>
    /// Adds a connection to a group, or removes it. An unknown connection is not an error, as in SignalR without a backplane.
    /// </summary>
    public async Task ChangeGroupAsync(EnvelopeKind change, string connectionId, string group, CancellationToken cancellation)
    {
        var target = Target.Connection(connectionId);
        if (_clients.Find(target) is { } client)
        {
            await _clients.ChangeGroupAsync(change, client, group).WaitAsync(cancellation).ConfigureAwait(false);
            return;
        }

        using var call = Calls.Open(PendingCalls.NewId(), connectionId, typeof(object));
        await RequestAsync(new Envelope(change, target) { Group = group }, call, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Invokes a client method and returns its result. The exceptions and their messages match those of SignalR's Redis backplane.
    /// </summary>
    public async Task<T> InvokeAsync<T>(string connectionId, string method, object?[] args, CancellationToken cancellation)
    {
        var target = Target.Connection(connectionId);
        using var call = Calls.Open(PendingCalls.NewId(), connectionId, typeof(T));
        var message = new SerializedHubMessage(new InvocationMessage(call.Id, method, args));
        var client = _clients.Find(target);
        try
        {
            if (client is null)
                await InvokeRemoteAsync(target, message, call, cancellation).ConfigureAwait(false);
            else if (!await client.InvokeAsync(message, call.Result, cancellation).ConfigureAwait(false))
                throw new IOException($"Connection '{connectionId}' disconnected.");
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            call.Fail("Invocation canceled by the server.");
        }

        var result = await call.Result.ConfigureAwait(false);
        return result.HasResult ? (T)result.Result! : throw new HubException(result.Error);
    }

    public void Dispose() => _backplane.Dispose();

    private async Task InvokeRemoteAsync(
        string target, SerializedHubMessage message, PendingCalls.Call call, CancellationToken cancellation)
    {
        var request = new Envelope(EnvelopeKind.Invoke, target) { Serialized = Serialize(message) };
        if (!await RequestAsync(request, call, cancellation).ConfigureAwait(false))
            throw new IOException($"Connection '{call.ConnectionId}' does not exist.");

        // The wait has ended with a result or a disconnection. Fail has no effect if there is a result.
        call.Fail(EnvelopeHandler.Disconnected);
    }

    /// <summary>
    /// Sends a request, and waits until it is answered or its connection is gone. Returns false if no node had the connection when the
    /// request was sent.
    /// </summary>
    private async Task<bool> RequestAsync(Envelope request, PendingCalls.Call call, CancellationToken cancellation)
    {
        if (_backplane.RefusalIfFull() is { } refusal)
            throw refusal;

        await _replyTargetRegistered.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            var sent = _backplane.TrySendAsync(request with { CallId = call.Id, ReplyTo = _self });
            if (!await sent.WaitAsync(cancellation).ConfigureAwait(false))
                return false;

            var probe = new Envelope(EnvelopeKind.Probe, request.Target);
            do
            {
                await ((Task)call.Result).WaitAsync(ProbeInterval, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellation.ThrowIfCancellationRequested();
            }
            while (!call.Result.IsCompleted && await _backplane.TrySendAsync(probe).WaitAsync(cancellation).ConfigureAwait(false));

            return true;
        }
        catch (OperationCanceledException) when (request.Kind == EnvelopeKind.Invoke)
        {
            // If the cancellation is lost, the other node keeps the call until the client answers or disconnects.
            _ = _backplane.SendAsync(new Envelope(EnvelopeKind.Cancel, request.Target) { CallId = call.Id });
            throw;
        }
    }

    /// <summary>
    /// Serializes a message in each hub protocol. The message caches these bytes, so this node's connections need no second serialization.
    /// </summary>
    private SerializedMessage[] Serialize(SerializedHubMessage message) =>
        Array.ConvertAll(_protocols, protocol => new SerializedMessage(protocol.Name, message.GetSerializedMessage(protocol)));
}
