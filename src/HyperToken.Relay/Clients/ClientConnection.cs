using System.Buffers;
using System.Net;
using Akka.Actor;
using HyperToken.Overlay;
using HyperToken.Overlay.Clients;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Relaying;
using HyperToken.Transport;

namespace HyperToken.Relay.Clients;

/// <summary>
/// Sends messages to one client. The relay's actor owns the connection: it queues messages while routing, and writes them once it has
/// worked through its mailbox. For a slow client, one write is pending and further messages stay queued.
/// </summary>
internal sealed class ClientConnection : IClientPort, IClientTraits
{
    private const int MaxWriteBytes = 64 << 10;
    private const int MaxUnhandledMessages = 64;
    private const int MaxUnhandledBytes = 1 << 20;

    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The close time-out during shutdown. It is shorter, because a phase of CoordinatedShutdown lasts 5 seconds, and the relay checks its
    /// connections once a second.
    /// </summary>
    private static readonly TimeSpan ShutdownCloseTimeout = TimeSpan.FromSeconds(2);

    private readonly SharedRelayState _shared;
    private readonly ClientSettings _settings;
    private readonly Stream _stream;
    private readonly Action _abort;
    private readonly Outbox _outbox;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _aborted = new();
    private ClientWriter? _writer;
    private bool _isFlushScheduled;
    private bool _isWriting;
    private Instant _writingSince;
    private Instant _closeDeadline;

    /// <param name="shared">The relay's shared state.</param>
    /// <param name="stream">The stream to write to.</param>
    /// <param name="abort">Ends the connection at once.</param>
    public ClientConnection(SharedRelayState shared, Stream stream, Action abort)
    {
        _shared = shared;
        _settings = shared.Settings;
        _stream = stream;
        _abort = abort;
        _outbox = new Outbox(_settings.QueueBytes, shared.Counters);
        KeepAlive = new ClientKeepAlive(_settings.KeepAlive, shared.Clock.Now);
        Traffic = new ClientTraffic(shared.Clock.Now);
    }

    /// <summary>The IP address to which connection limits apply.</summary>
    public IPAddress Address { get; init; } = IPAddress.None;

    public ClientTraffic Traffic { get; }

    public long WaitingBytes => _outbox.Bytes;

    /// <summary>The number of broadcasts dropped because the client was too slow.</summary>
    public long Dropped => _outbox.Dropped;

    /// <summary>The client at the other end; null until the relay has added it, and after the relay has detached it.</summary>
    public RelayClient? Client { get; set; }

    /// <summary>The secret with which the client can resume after a lost connection, or null.</summary>
    public string? SessionSecret { get; set; }

    /// <summary>The shared token with which the client has connected, or null.</summary>
    public string? SharedToken { get; set; }

    /// <summary>The version of <c>hypertoken.js</c> that the client has declared, or 0.</summary>
    public int ModuleVersion { get; set; }

    /// <summary>Whether the client has declared that it joins the parts of long messages.</summary>
    public bool JoinsParts { get; set; }

    /// <summary>Whether the client has declared support for claims.</summary>
    public bool HasClaims { get; set; }

    public ClientTraits Traits { get; set; } = new();

    /// <summary>Limits how many messages of the client may wait for the actor.</summary>
    public ReadCredit Credit { get; } = new(MaxUnhandledMessages, MaxUnhandledBytes);

    /// <summary>Detects a dead connection.</summary>
    public ClientKeepAlive KeepAlive { get; }

    /// <summary>Why the connection is about to end; null while it is not.</summary>
    public CloseReason? ClosingReason { get; private set; }

    /// <summary>Whether reading from the client has ended.</summary>
    public bool HasReadEnded { get; private set; }

    /// <summary>Whether a message that must arrive did not fit into the queue.</summary>
    public bool HasOverflowed { get; private set; }

    /// <summary>Whether the queue is more than half full while a write is pending.</summary>
    public bool IsCongested => _isWriting && _outbox.IsOverHalfFull;

    /// <summary>Completes when reading has ended and everything has been sent.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Cancelled by <see cref="Abort()"/>.</summary>
    public CancellationToken Aborted => _aborted.Token;

    /// <summary>Sets the writer that sends the client's messages.</summary>
    public void Open(ClientWriter writer)
    {
        _writer = writer;
        _outbox.Framer.SendsParts = JoinsParts;
        _outbox.Framer.AddsPings = ModuleVersion > 0;
    }

    public void Send(ReadOnlyMemory<byte> message, MessageFormat format, Urgency urgency)
    {
        _shared.Counters.Sent++;
        Traffic.Sent++;
        Send(message, format == MessageFormat.Json ? Opcode.Text : Opcode.Binary, urgency);
    }

    public void Send(MessageBatch messages, int except, MessageFormat format)
    {
        var count = messages.Count - (except < 0 ? 0 : 1);
        _shared.Counters.Sent += count;
        Traffic.Sent += count;
        var (before, after) = messages.FramesIn(format, except);
        if (!before.IsEmpty)
            Send(before, Opcode.AlreadyFramed, Urgency.Certain);
        if (!after.IsEmpty)
            Send(after, Opcode.AlreadyFramed, Urgency.Certain);
    }

    /// <summary>Queues a frame, unless the connection is closing.</summary>
    public void Send(ReadOnlyMemory<byte> content, Opcode opcode, Urgency urgency)
    {
        if (ClosingReason is not null)
            return;

        // The queue may be full only because the actor is busy, and not because the client is slow. So write first.
        if (!_isWriting && !_outbox.HasCapacityFor(content.Length))
            _writer!.Write(this);

        if (!_outbox.TryAdd(content, opcode, urgency))
            HasOverflowed = true;

        if (IsCongested)
            _writer!.Congested.Add(this);

        if (!_isFlushScheduled)
        {
            _isFlushScheduled = true;
            _writer!.ScheduleFlush(this);
        }
    }

    /// <summary>
    /// Sends a close frame and gives the client a few seconds to answer. Waiting messages go first, unless the client is too slow for them.
    /// </summary>
    public void Close(CloseReason reason, ReadOnlyMemory<byte> content, Instant now)
    {
        if (ClosingReason is not null)
            return;

        if (reason == CloseReason.TooSlow)
            _outbox.Clear();

        Send(content, Opcode.Close, Urgency.Certain);
        ClosingReason = reason;
        _closeDeadline = now + (reason == CloseReason.Stopping ? ShutdownCloseTimeout : CloseTimeout);
    }

    public void Evict(EvictionReason reason, Instant now)
    {
        var closeReason = reason switch
        {
            EvictionReason.TokenExpired => CloseReason.TokenExpired,
            EvictionReason.RightsChanged => CloseReason.RightsChanged,
            EvictionReason.UserRemoved => CloseReason.UserRemoved,
            EvictionReason.Stopping => CloseReason.Stopping,
            _ => CloseReason.RoomContested,
        };
        Client = null;
        Close(closeReason, CloseFramePayload.Of(closeReason), now);
    }

    /// <summary>Ends the connection at once, and notes why.</summary>
    public void Abort(CloseReason reason)
    {
        ClosingReason ??= reason;
        Abort();
    }

    /// <summary>Ends the connection at once, and wakes a reader that is waiting for the actor. Any thread may call this.</summary>
    public void Abort()
    {
        _abort();
        Credit.Abort();

        // Cancel asynchronously, so that the reader does not run on the thread of the relay's actor.
        _ = _aborted.CancelAsync();
    }

    /// <summary>Records that reading from the client has ended.</summary>
    public void OnReadEnded()
    {
        HasReadEnded = true;
        EndIfDone();
    }

    /// <summary>Pings a silent client, and aborts a connection whose ping or close has timed out. Called once a second.</summary>
    /// <returns>Whether the client is too slow: it has made no progress with a pending write for the stall limit.</returns>
    public bool CheckHealth(Instant now)
    {
        if (ClosingReason is not null)
        {
            if (now >= _closeDeadline)
                Abort();

            return false;
        }

        Traffic.Sample(now);
        if (KeepAlive.TryStartPing(now))
            Send(default, Opcode.Ping, Urgency.Certain);
        else if (KeepAlive.HasTimedOut(now))
            Abort(CloseReason.Silent);

        if (_outbox.IsEmpty)
            ConfirmUpload();

        // A page answers the pings in its data as it reads, and disconnects by itself if it receives nothing.
        var progressAt = _outbox.Framer.AddsPings ? Instant.Max(_writingSince, KeepAlive.LastActivityAt) : _writingSince;
        return _isWriting && now - progressAt >= _settings.StallLimit;
    }

    /// <summary>Writes queued frames until the queue is empty or a write does not complete synchronously.</summary>
    /// <param name="relay">The relay's actor, which is notified when a pending write completes.</param>
    public void Write(IActorRef relay)
    {
        while (!_isWriting && !_outbox.IsEmpty)
        {
            // Thousands of slow clients may each have a write pending. So rent the smallest buffer, and write shared bytes without one.
            byte[]? buffer = null;
            if (!_outbox.TryTakeShared(out var bytes))
            {
                buffer = ArrayPool<byte>.Shared.Rent((int)Math.Min(MaxWriteBytes, _outbox.Bytes));
                bytes = buffer.AsMemory(0, _outbox.Take(buffer));
            }

            Traffic.SentBytes += bytes.Length;
            var write = WriteAsync(bytes);
            if (write.IsCompletedSuccessfully)
            {
                write.GetAwaiter().GetResult();
                Return(buffer);
                continue;
            }

            _isWriting = true;
            _writingSince = _shared.Clock.Now;
            _ = WaitAsync(write, buffer, relay);
        }

        EndIfDone();
    }

    /// <summary>Whether the queue is congested but the client is still reading, so that capacity will free up soon.</summary>
    public bool IsDraining(Instant now) => IsCongested && ClosingReason is null && now - _writingSince < _settings.BackPressureTimeout;

    /// <summary>Records that the writer has removed this connection from its flush list.</summary>
    public void OnFlushStarted() => _isFlushScheduled = false;

    /// <summary>Records that the pending write has completed. If the connection is lost, drops the queue.</summary>
    public void OnWriteCompleted(bool isLost)
    {
        _isWriting = false;
        if (!isLost)
            return;

        ClosingReason ??= CloseReason.Lost;
        _outbox.Clear();
    }

    /// <summary>Tells a page that its data is arriving, because its own request for an echo waits behind that data.</summary>
    private void ConfirmUpload()
    {
        if (KeepAlive.TryConfirmUpload() && ServerNotices.KeepAlive(ModuleVersion, JoinsParts) is { IsEmpty: false } notice)
            Send(notice.ToArray(), Opcode.Text, Urgency.Certain);
    }

    /// <summary>Writes to the stream. If the connection has ended, the returned task fails; the call itself never throws.</summary>
    private async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes) => await _stream.WriteAsync(bytes).ConfigureAwait(false);

    private async Task WaitAsync(ValueTask write, byte[]? buffer, IActorRef relay)
    {
        var isLost = false;
        try
        {
            await write.ConfigureAwait(false);
        }
        catch (Exception lost) when (IsLoss(lost))
        {
            isLost = true;
            Abort();
        }

        Return(buffer);
        relay.Tell(new RelayMessages.WriteCompleted(this, isLost), ActorRefs.NoSender);
    }

    private static void Return(byte[]? buffer)
    {
        if (buffer is not null)
            ArrayPool<byte>.Shared.Return(buffer);
    }

    private static bool IsLoss(Exception failure) =>
        failure is IOException or OperationCanceledException or ObjectDisposedException or InvalidOperationException;

    private void EndIfDone()
    {
        if (HasReadEnded && !_isWriting && _outbox.IsEmpty)
            _ended.TrySetResult();
    }
}
