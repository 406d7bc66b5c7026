using System.Globalization;
using System.Text;
using System.Text.Json;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Wire;
using static HyperToken.Rooms.Clients.JsonFields;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// The client side of the room protocol for server code; <c>hypertoken.js</c> is the equivalent for pages. The member keeps its identity
/// across reconnections to any relay. Instances are not thread-safe.
/// </summary>
internal sealed class RoomClient
{
    private const int MaxKeptBytes = 2 << 20;

    /// <summary>As JSON, so many bytes of entries still fit into a message between relays.</summary>
    private const int MaxWriteBytes = 64 << 10;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly RoomJoinOptions _joinOptions;
    private readonly IRoomClientOutput _output;
    private readonly Func<ulong> _secrets;
    private readonly RoomView _view;
    private readonly Unicasts _unicasts;
    private readonly RecentWrites _recentWrites = new();
    private readonly Queue<(ulong Number, ReadOnlyMemory<byte> Message, Instant At)> _posts = [];

    /// <summary>The messages for single clients that wait until this client is in the room again, and has resent its writes.</summary>
    private readonly Queue<ReadOnlyMemory<byte>> _letters = [];
    private long _letterBytes;
    private string _address = "";
    private string _key = "";
    private ulong _enterRequestCount;
    private ulong _lastPostNumber;
    private long _keptBytes;
    private double _rank;
    private bool _hasTimer;
    private (ulong Requested, ulong Answered) _saves;
    private Instant _lastReceivedAt;

    public RoomClient(RoomJoinOptions joinOptions, IRoomClientOutput output, Func<ulong> secrets)
    {
        _joinOptions = joinOptions;
        _output = output;
        _secrets = secrets;
        _unicasts = new Unicasts(SendLetter);
        _view = new RoomView(output, new Reunions(SendReunion), _unicasts);
    }

    /// <summary>The member's id. Empty until a relay's first message, the welcome, has arrived.</summary>
    public string Id => _view.OwnId;

    /// <summary>Whether the client is connected, and the relay has admitted it to the room.</summary>
    public bool IsInRoom { get; private set; }

    /// <summary>The length of the longest message that the relay passes on to everybody.</summary>
    public int MaxMessageBytes { get; private set; } = int.MaxValue;

    public RoomView View => _view;

    /// <summary>Whether a type has a meaning for relays or for <c>hypertoken.js</c>, so that members cannot broadcast it.</summary>
    public static bool IsReserved(string type) =>
        type is "welcome" or "p2p" || type.Split(':', 2) is ["peer" or "room" or "relay" or "hypertoken", _];

    /// <summary>Notes that the connection has ended. The next one begins with a welcome.</summary>
    public void OnDisconnected() => IsInRoom = false;

    /// <summary>Processes a message from the relay. A forwarded message has a <c>fromPeerId</c>, and an error has no <c>type</c>.</summary>
    public void Receive(ReadOnlyMemory<byte> json, Instant now)
    {
        using var document = JsonDocument.Parse(json, new JsonDocumentOptions { MaxDepth = 2 * MemberMessage.MaxValueDepth });
        var message = document.RootElement;
        _lastReceivedAt = IsInRoom ? now : _lastReceivedAt;
        if (TextOf(FieldOf(message, "payload"), "save") is not null && EchoNumberOf(message) is { } saved)
            OnSaveAnswered(saved, failure: null);
        if (IsInRoom)
            _recentWrites.OnConnected(now);

        switch (TextOf(message, "fromPeerId") is not null ? null : TextOf(message, "type") ?? "error")
        {
            case "welcome":
                MaxMessageBytes = message.GetProperty("maxBytes").GetInt32();
                Enter(message);
                break;
            case "relay:relays" when message.TryGetProperty("maxBytes", out var maxBytes):
                MaxMessageBytes = maxBytes.GetInt32();
                break;
            case "room:joined" when message.TryGetProperty("member", out var member):
                Entered(message, member, now);
                break;
            case "room:at-risk":
                OnSaveAnswered(message.GetProperty("number").GetUInt64(), TextOf(message, "message"));
                break;
            case "room:error":
                _output.Refused(TextOf(message, "message")!);
                break;
            case "error":
                _output.Failed(TextOf(message, "message")!);
                break;
            default:
                _view.Handle(message, IsInRoom);
                break;
        }
    }

    /// <summary>Broadcasts to the room. After a reconnection, the message is resent if the new relay lacks it.</summary>
    public void Broadcast(string type, ReadOnlySpan<byte> payload, Instant now)
    {
        var writer = MessageOf(type, payload);

        // The array is [stay, previous post, this post]. A stay is one visit to the room, and this client makes only one.
        writer.WriteField(",\"room:post\":[1,"u8, _lastPostNumber);
        writer.WriteField(","u8, ++_lastPostNumber);
        writer.Raw("]"u8);
        var message = writer.EndObject();
        _posts.Enqueue((_lastPostNumber, message, now));
        for (_keptBytes += message.Length; _keptBytes > MaxKeptBytes && _posts.Count > 1;)
            _keptBytes -= _posts.Dequeue().Message.Length;

        if (IsInRoom)
            _output.Send(message);
    }

    /// <summary>Sends a message to one client. A member gets it even if either side reconnects meanwhile.</summary>
    public void SendTo(string id, string type, ReadOnlySpan<byte> payload)
    {
        var message = MessageOf(type, payload).EndObject();
        if (_view.IsPlainClient(id))
            SendLetter(id, message);
        else
            SendToMember(id, message);
    }

    /// <summary>Asks the relay to save the writes so far.</summary>
    /// <returns>The number with which <see cref="IRoomClientOutput.Saved"/> answers, unless a higher one comes first.</returns>
    public ulong RequestSave()
    {
        _saves.Requested++;
        if (IsInRoom)
            SendSaveEcho();

        StartTimer();
        return _saves.Requested;
    }

    /// <summary>Repeats the questions that have no answer yet.</summary>
    public void OnTimer()
    {
        _hasTimer = false;
        if (IsInRoom)
            _unicasts.Ask(id => !_view.IsPlainClient(id) && (_view.Peers.ContainsKey(id) || !_joinOptions.WantsMemberList));
        if (IsInRoom && _saves.Answered < _saves.Requested)
            SendSaveEcho();
        if (_unicasts.AwaitsAnswers || _saves.Answered < _saves.Requested)
            StartTimer();
    }

    /// <summary>Changes a key of the state.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">JSON, or empty to delete the key.</param>
    /// <param name="date">The present date, by which concurrent writes are ordered.</param>
    /// <param name="now">The current time.</param>
    /// <returns>False if the state would be too large.</returns>
    public bool TryWrite(string key, string value, DateTimeOffset date, Instant now)
    {
        var state = _view.State;
        var stamp = _view.NewKeyStamp > 0
            ? state.ProvisionalStamp(key, value, _view.NewKeyStamp)
            : RoomState.StampAfter(state.LastStamp, date, _secrets());
        var entry = new StateEntry { Key = key, Value = value, Stamp = stamp };
        if (state.CharactersAddedBy(entry) is > 0 and var growth && state.Characters + growth > RoomState.MaxCharacters)
            return false;

        _view.SetStateEntry(entry, Id, _view.OwnUser);
        _recentWrites.Add(entry, now);
        if (IsInRoom)
        {
            _recentWrites.OnConnected(now);
            SendWrites([entry]);
        }

        return true;
    }

    private static JsonWriter MessageOf(string type, ReadOnlySpan<byte> payload)
    {
        var writer = new JsonWriter(payload.Length + type.Length + (RoomNotices.OverheadBytes / 4));
        writer.Raw("{\"type\":"u8);
        writer.String(type);
        writer.Raw(",\"payload\":"u8);
        writer.Raw(payload);
        return writer;
    }

    private ulong? EchoNumberOf(JsonElement message) => TextOf(message, "fromPeerId") == _address
        && FieldOf(FieldOf(message, "payload"), "number") is { ValueKind: JsonValueKind.Number } number
            ? number.GetUInt64()
            : null;

    private void OnSaveAnswered(ulong number, string? failure)
    {
        _saves.Answered = Math.Max(_saves.Answered, number);
        _output.Saved(number, failure);
    }

    private void StartTimer()
    {
        if (!_hasTimer)
            _output.StartTimer(RetryInterval);

        _hasTimer = true;
    }

    private void SendReunion(string id, ulong count) =>
        SendToMember(id, MessageOf(Reunions.MessageType, Encoding.UTF8.GetBytes(count.ToString(CultureInfo.InvariantCulture))).EndObject());

    private void SendToMember(string id, ReadOnlyMemory<byte> message)
    {
        _unicasts.Send(id, message);
        StartTimer();
    }

    private void SendLetter(string id, ReadOnlyMemory<byte> message)
    {
        var writer = new JsonWriter(message.Length + RoomNotices.OverheadBytes);
        writer.WriteField("{\"type\":\"p2p\",\"targetPeerId\":"u8, id);
        writer.Raw(",\"payload\":"u8);
        writer.Raw(message.Span);
        var letter = writer.EndObject();
        if (IsInRoom)
        {
            _output.Send(letter);
        }
        else if (_letterBytes < MaxKeptBytes)
        {
            _letters.Enqueue(letter);
            _letterBytes += letter.Length;
        }
        else if (!_unicasts.Keeps(id))
        {
            _output.Failed($"A message to {id} is dropped, because too many wait for the connection to the relay.");
        }
    }

    private void SendSaveEcho()
    {
        var writer = new JsonWriter(RoomNotices.OverheadBytes);
        writer.WriteField("{\"type\":\"p2p\",\"targetPeerId\":"u8, _address);
        writer.WriteField(",\"payload\":{\"type\":\"hypertoken:echo\",\"number\":"u8, _saves.Requested);
        writer.Raw(",\"save\":\"now\"}"u8);
        _output.Send(writer.EndObject());
    }

    private void Enter(JsonElement welcome)
    {
        _address = TextOf(welcome, "peerId")!;
        if (Id.Length == 0)
        {
            _view.OwnId = _address;
            _key = TextOf(welcome, "key")!;
        }

        _view.BeginJoin();
        var writer = new JsonWriter(_joinOptions.ProfileJson.Length + RoomNotices.OverheadBytes);
        writer.WriteField("{\"type\":\"room:join\",\"create\":true,\"roomCode\":"u8, _joinOptions.Code);
        writer.WriteField(",\"name\":"u8, _joinOptions.ExactName);
        writer.WriteField(",\"member\":{\"id\":"u8, Id);
        writer.WriteField(",\"key\":"u8, _key);
        writer.WriteField(",\"knowsProvisional\":true,\"stay\":1,\"entry\":"u8, ++_enterRequestCount);
        writer.WriteField(",\"rank\":"u8, _rank);
        writer.WriteField(",\"memberList\":"u8, _joinOptions.WantsMemberList);
        writer.WriteField(",\"keepState\":"u8, _joinOptions.StateRetention.TotalMilliseconds);
        writer.Raw(",\"me\":"u8);
        writer.Raw(_joinOptions.ProfileJson);
        if (_view.Positions is { } positions)
            writer.WritePositions(positions);

        writer.Raw("}"u8);
        _output.Send(writer.EndObject());
    }

    private void Entered(JsonElement response, JsonElement member, Instant now)
    {
        IsInRoom = true;
        _rank = member.GetProperty("rank").GetDouble();
        _view.OwnUser = TextOf(member, "user");

        // The writes go first, so that no message overtakes them.
        foreach (var entriesRelayLacks in Pagination.Split(_view.CompleteJoin(response, _recentWrites), MaxWriteBytes))
            SendWrites(entriesRelayLacks);

        // A relay that does not know this member cannot report what is missing. In that case, skip the broadcasts made more than a
        // grace period before the last message arrived on the old connection.
        var lastPostAtRelay = member.TryGetProperty("heard", out var last) ? last.GetUInt64() : (ulong?)null;
        foreach (var post in _posts.Where(post =>
            lastPostAtRelay is null ? post.At + Departure.ConnectionLost.Grace >= _lastReceivedAt : post.Number > lastPostAtRelay))
            _output.Send(post.Message);

        while (_letters.TryDequeue(out var letter))
            _output.Send(letter);

        _letterBytes = 0;
        _lastReceivedAt = now;
        _output.Entered();
    }

    private void SendWrites(IEnumerable<StateEntry> entries)
    {
        var writer = new JsonWriter(RoomNotices.OverheadBytes);
        writer.WriteEntries("{\"type\":\"room:write\",\"entries\":"u8, entries);
        _output.Send(writer.EndObject());
    }
}

/// <summary>The options with which a <see cref="RoomClient"/> enters a room.</summary>
/// <param name="Code">The room.</param>
internal sealed record RoomJoinOptions(string Code)
{
    /// <summary>The name in NFC of which the code is the hash, or empty.</summary>
    public string ExactName { get; init; } = "";

    public string ProfileJson { get; init; } = "null";

    public bool WantsMemberList { get; init; } = true;

    public TimeSpan StateRetention { get; init; }
}

/// <summary>Another client in a room.</summary>
internal sealed record KnownPeer(string Id, string? User, string ProfileJson);
