using System.Text;
using System.Text.Json;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Rooms;

/// <summary>
/// Server code's membership in a room. Like a web page, it sends and receives messages, and reads and writes the state. It has all
/// permissions, and is never the room's host (its oldest page). Instances are thread-safe. Get one from
/// <see cref="RoomExtensions.JoinRoomAsync(HyperTokenPeer, string)"/>.
/// </summary>
public sealed class ServerRoom : IAsyncDisposable
{
    private const int MaxPayloadBytes = 5 << 20;
    private const string DeletedValue = "";

    private readonly RoomSession _session;
    private readonly JsonSerializerOptions _json;

    internal ServerRoom(HyperTokenPeer peer, RoomJoinOptions joinOptions, RoomOptions options)
    {
        Code = joinOptions.Code;
        _json = options.Json;
        _session = new RoomSession(this, peer, joinOptions, options);
    }

    /// <summary>The room's code, which pages see as <c>room</c>.</summary>
    public string Code { get; }

    /// <summary>The id by which pages know this member.</summary>
    public string Id => _session.Read(client => client.Id);

    /// <summary>The number of clients in the room, this one included.</summary>
    public int MemberCount => _session.Read(client => client.View.Size);

    /// <summary>A snapshot of the other clients in the room.</summary>
    public IReadOnlyList<RoomPeer> Peers => _session.Read(client => client.View.Peers.Values.Select(RoomSession.PeerOf).ToArray());

    /// <summary>A copy of the whole state.</summary>
    public IReadOnlyDictionary<string, JsonElement> State => _session.Read(client => client.View.State.Entries
        .Where(entry => entry.Value.Length > 0).ToDictionary(entry => entry.Key, entry => RoomSession.Parse(entry.Value)));

    /// <summary>Completes when this member has left. It fails if the peer has stopped, or the relay has refused a reconnection.</summary>
    public Task Completion => _session.Completion;

    internal RoomSession Session => _session;

    /// <summary>Returns the value of a key of the state, or the default if it has none.</summary>
    /// <exception cref="JsonException">The value is not a <typeparamref name="T"/>. Pages can write anything.</exception>
    public T? Get<T>(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return _session.Read(client => client.View.State.Find(key)?.Value) is { Length: > 0 } json
            ? JsonSerializer.Deserialize<T>(json, _json)
            : default;
    }

    /// <summary>Changes a key of the state. The last writer wins. The task completes when the relay has the change.</summary>
    /// <exception cref="ArgumentException">The state would have more than 262,144 characters of JSON.</exception>
    public Task SetAsync<T>(string key, T value) => WriteAsync(key, JsonSerializer.Serialize(value, _json));

    /// <summary>Deletes a key of the state.</summary>
    public Task DeleteAsync(string key) => WriteAsync(key, DeletedValue);

    /// <summary>Waits until the writes so far survive a crash of the relay, as a page's <c>saved()</c> does.</summary>
    /// <exception cref="InvalidOperationException">The room keeps its state, but no relay has a folder for it.</exception>
    /// <exception cref="TimeoutException">They were not saved within 10 seconds, but may be later.</exception>
    public Task SavedAsync(CancellationToken cancellationToken = default) => _session.AwaitSaveAsync(cancellationToken);

    /// <summary>
    /// Sends a message to all other clients in the room, once and in order. The task completes when the relay has the message and can
    /// accept more.
    /// </summary>
    /// <exception cref="ArgumentException">
    /// The type is reserved for relays, or the payload exceeds 5 MiB, or with several relays <c>broadcast.max-payload</c>.
    /// </exception>
    public Task BroadcastAsync<T>(string type, T payload)
    {
        ArgumentNullException.ThrowIfNull(type);
        if (RoomClient.IsReserved(type))
            throw new ArgumentException($"'{type}' has a meaning for relays.", nameof(type));

        var json = Serialize(type, payload);
        return _session.SubmitAsync((client, clock) => client.Broadcast(type, json, clock.Now));
    }

    /// <summary>
    /// Sends a message to one client. The task completes when the relay has it. A member gets its messages once and in order, even if it
    /// reconnects meanwhile.
    /// </summary>
    /// <exception cref="ArgumentException">The payload exceeds 5 MiB, or with several relays <c>broadcast.max-payload</c>.</exception>
    public Task SendAsync<T>(string id, string type, T payload)
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        ArgumentNullException.ThrowIfNull(type);
        var json = Serialize(type, payload);
        return _session.SubmitAsync((client, _) => client.SendTo(id, type, json));
    }

    /// <summary>Leaves the room. It does not wait for a running handler.</summary>
    public ValueTask DisposeAsync()
    {
        _session.Leave();
        return ValueTask.CompletedTask;
    }

    /// <summary>A broadcast that the relay refused would leave a gap, for which the next ones would wait.</summary>
    internal byte[] Serialize<T>(string type, T payload)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(payload, _json);
        var relayLimit = _session.Read(client => client.MaxMessageBytes) - Encoding.UTF8.GetByteCount(type) - RoomNotices.OverheadBytes;
        var limit = Math.Min(MaxPayloadBytes, relayLimit);
        return json.Length <= limit ? json : throw new ArgumentException($"A payload can have {limit} bytes of JSON.", nameof(payload));
    }

    private Task WriteAsync(string key, string value)
    {
        ArgumentNullException.ThrowIfNull(key);
        return _session.SubmitAsync((client, clock) =>
        {
            if (!client.TryWrite(key, value, clock.Now.ToDate(clock.TimeOrigin), clock.Now))
                throw new ArgumentException($"The state of a room can have {RoomState.MaxCharacters} characters of JSON.", nameof(value));
        });
    }
}
