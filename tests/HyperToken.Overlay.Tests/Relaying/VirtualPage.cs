using System.Text;
using System.Text.Json;
using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>A member of a room in virtual time. Its messages take time, and are lost when its connection breaks.</summary>
internal sealed class VirtualPage : IRoomClientOutput
{
    private readonly VirtualNetwork _network;
    private readonly Func<VirtualPage, IPageSocket>? _wrap;
    private readonly string _profileJson;
    private readonly WakeCheck _wake = new();
    private Connection? _connection;
    private bool _isFrozen;

    /// <summary>The messages that have arrived during its sleep. Null while it is awake.</summary>
    private Queue<Action>? _unread;

    public VirtualPage(
        VirtualNetwork network,
        RelayMachine relay,
        RoomJoinOptions wish,
        ClientTraits? traits = null,
        Func<VirtualPage, IPageSocket>? wrap = null)
    {
        (_network, _wrap, _profileJson) = (network, wrap, wish.ProfileJson);
        Client = new RoomClient(wish, this, network.Random.NextBits);
        Traits = (traits ?? new ClientTraits()) with { CanBeMember = true, SkipsLobby = true };
        Connect(relay);
    }

    public RoomClient Client { get; }

    public string Id => Client.Id;

    public RoomView View => Client.View;

    public ClientTraits Traits { get; }

    /// <summary>The application's answer to each request for a room.</summary>
    public RoomPermit? Permit { get; init; }

    /// <summary>Whether it does not declare that it knows provisional stamps.</summary>
    public bool OmitsKnowsProvisional { get; init; }

    /// <summary>Whether it sends its data to each member that joins, as the tutorial teaches.</summary>
    public bool IntroducesItself { get; init; }

    /// <summary>The members whose data it has. It drops the data of one that leaves, and ignores that of one that has not joined.</summary>
    public HashSet<string> Introduced { get; } = [];

    /// <summary>How far its clock is ahead.</summary>
    public TimeSpan ClockError { get; init; }

    public RelayMachine? Relay => _connection?.Relay;

    /// <summary>The page as its relay knows it.</summary>
    public RelayClient AtRelay => _connection!.Client;

    /// <summary>The received payloads, by sender.</summary>
    public Dictionary<string, List<int>> PayloadsBySender { get; } = [];

    /// <summary>The arrivals, changes, departures, losses and refusals that the page was notified of.</summary>
    public List<string> Events { get; } = [];

    /// <summary>Whether the relay has confirmed a request to save.</summary>
    public bool IsSaved { get; private set; }

    /// <summary>The state when it first entered.</summary>
    public string? FirstState { get; private set; }

    public int Sent { get; private set; }

    public int Received { get; private set; }

    public int Broadcasts { get; private set; }

    /// <summary>Called when its relay asks it to move.</summary>
    public Action? AskedToMove { get; set; }

    /// <summary>Called when a relay that stops has closed its connection.</summary>
    public Action? Dismissed { get; set; }

    /// <summary>Called each time that it has entered its room.</summary>
    public Action? Entered { get; set; }

    /// <summary>The messages of <see cref="Announce"/> that it has received, with the turn that its state had for their sender.</summary>
    public List<(string From, int Turn, int TurnInState)> Announcements { get; } = [];

    /// <summary>The number of its calls of <see cref="Announce"/>.</summary>
    public int Turn { get; private set; }

    public bool IsAsleep => _unread is not null;

    public bool IsHost => View.HostPageId == Id && !_wake.IsViewStale(_network.Now);

    public string State => Format(View.State.Entries);

    public static string Format(IEnumerable<StateEntry> entries) =>
        string.Join(' ', entries.Where(each => each.Value != "").Select(each => $"{each.Key}={each.Value}").Order());

    public void Connect(RelayMachine relay) => _connection = new Connection(this, relay);

    /// <summary>The connection breaks. Its relay may notice that.</summary>
    public void Break(bool isNoticed = false)
    {
        if (isNoticed && _connection is { Relay: var relay, Client: var client })
            relay.WhenRunning(() => relay.Component.Disconnect(client, _network.Now));

        _connection?.Socket?.Close();
        _connection = null;
        Client.OnDisconnected();
    }

    /// <summary>Changes to another relay as <c>hypertoken.js</c> does: the old relay keeps the session.</summary>
    public void MoveTo(RelayMachine next)
    {
        var (relay, client) = (_connection!.Relay, _connection.Client);
        relay.Component.Remember(client, client.Id);
        relay.WhenRunning(() => relay.Component.TryKeep(client, _network.Now));
        Break();
        Connect(next);
    }

    /// <summary>Lets another page be the host, because this one will do nothing until it wakes.</summary>
    public void AnnounceFreezing() => SetFrozen(true);

    /// <summary>Stops reading, while its connection stays as it is.</summary>
    public void Sleep() => _unread = [];

    /// <summary>Wakes up. As in a browser, overdue timers may run before it reads what has arrived.</summary>
    public void Wake(Action? overdueTimer = null)
    {
        var unread = _unread!;
        _unread = null;
        if (_isFrozen)
            SetFrozen(false);

        // A page that was alone in its room plays on.
        if (View.Size > 1)
            _wake.OnWoken(_network.Now);

        RequestEchoIfAwaited();
        overdueTimer?.Invoke();
        while (unread.TryDequeue(out var read))
            read();
    }

    public void Leave()
    {
        _connection!.Client.Departure = Departure.Graceful;
        Break(isNoticed: true);
    }

    public void Broadcast() => Client.Broadcast("number", Encoding.UTF8.GetBytes($"{++Broadcasts}"), _network.Now);

    /// <summary>Broadcasts the next number with a padding field of the given length.</summary>
    public void Broadcast(int padding) =>
        Client.Broadcast("number", Encoding.UTF8.GetBytes($"{++Broadcasts},\"padding\":\"{new string('x', padding)}\""), _network.Now);

    public void Write(string key, string value) =>
        Assert.True(Client.TryWrite(key, value, _network.Now.ToDate(DateTimeOffset.UnixEpoch) + ClockError, _network.Now));

    /// <summary>Writes its next turn to a key of its own, and then tells another page.</summary>
    public void Announce(VirtualPage receiver)
    {
        Write(Id, $"{++Turn}");
        Client.SendTo(receiver.Id, "turn", Encoding.UTF8.GetBytes($"{Turn}"));
    }

    /// <summary>Does what <c>state.key ??= value</c> does.</summary>
    public void FillIn(string key, string value)
    {
        if (View.State.Find(key) is not { Value.Length: > 0 })
            Write(key, value);
    }

    public void Send(ReadOnlyMemory<byte> message)
    {
        Sent++;
        if (OmitsKnowsProvisional)
            message = Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(message.Span).Replace("\"knowsProvisional\":true,", ""));

        Assert.Null(ClientMessage.TryRead(message, int.MaxValue, hasModule: true, out var read));
        _connection!.Carry(Permit is null ? read! : read!.With(Permit));
    }

    void IRoomClientOutput.StartTimer(TimeSpan delay) => _network.After(delay, () => WhenAwake(Client.OnTimer));

    void IRoomClientOutput.Saved(ulong number, string? failure) => IsSaved = failure is null;

    void IRoomClientOutput.Entered()
    {
        RequestEchoIfAwaited();
        FirstState ??= State;
        Entered?.Invoke();
    }

    void IRoomClientOutput.Refused(string reason) => Events.Add($"refused: {reason}");

    void IRoomClientOutput.Failed(string reason) => Events.Add($"failed: {reason}");

    void IRoomClientOutput.Received(string from, string? user, string type, JsonElement payload, bool isBroadcast)
    {
        if (type == "turn")
            Announcements.Add((from, payload.GetInt32(), int.Parse(View.State.Find(from)?.Value ?? "0")));
        else if (type == "introduction")
            Introduced.UnionWith(View.Peers.Keys.Where(id => id == from));
        else
            (PayloadsBySender.GetValueOrDefault(from) ?? (PayloadsBySender[from] = [])).Add(payload.GetInt32());
    }

    void IRoomClientOutput.Asked(AskedByPage request) => Events.Add($"asked {request.Type}");

    void IRoomClientOutput.Missed(string from, ulong count) => Events.Add($"missed {count}");

    void IRoomClientOutput.PeerChanged(KnownPeer? before, KnownPeer? now)
    {
        Events.Add(now is null ? $"left {before!.Id}" : $"{(before is null ? "joined" : "changed")} {now.Id}");
        if (now is null)
            Introduced.Remove(before!.Id);
        else if (before is null && IntroducesItself)
            Client.SendTo(now.Id, "introduction", "null"u8);
    }

    void IRoomClientOutput.StateChanged(string key, string value, string? from, string? user)
    {
    }

    private void SetFrozen(bool isFrozen)
    {
        _isFrozen = isFrozen;
        if (Client.IsInRoom)
            Send(Encoding.UTF8.GetBytes($$"""{"type":"room:me","isFrozen":{{(isFrozen ? "true" : "false")}},"me":{{_profileJson}}}"""));
    }

    private void RequestEchoIfAwaited()
    {
        if (!Client.IsInRoom || !_wake.IsViewStale(_network.Now))
            return;

        var echo = new { type = "p2p", targetPeerId = AtRelay.Id, payload = new { type = "hypertoken:echo", number = _wake.EchoNumber } };
        Send(JsonSerializer.SerializeToUtf8Bytes(echo));
    }

    private void NoteForWaking(ReadOnlyMemory<byte> json)
    {
        if (!_wake.IsViewStale(_network.Now))
            return;

        var message = JsonElement.Parse(json.Span);
        var payload = JsonFields.FieldOf(message, "payload");
        var isEcho = JsonFields.TextOf(message, "fromPeerId") == AtRelay.Id && JsonFields.TextOf(payload, "save") is null;
        _wake.OnReceived(isEcho ? payload.GetProperty("number").GetUInt64() : null, _network.Now);
    }

    private void WhenAwake(Action action)
    {
        if (_unread is null)
            action();
        else
            _unread.Enqueue(action);
    }

    private sealed class Connection : IClientPort, IClientTraits
    {
        private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(10);

        private readonly VirtualPage _page;

        public Connection(VirtualPage page, RelayMachine relay)
        {
            (_page, Relay, Socket) = (page, relay, page._wrap?.Invoke(page));
            Client = relay.Component.Connect(this, relay.Now);
        }

        public RelayMachine Relay { get; }

        public RelayClient Client { get; }

        public IPageSocket? Socket { get; }

        public int ModuleVersion => 2;

        public ClientTraits Traits => _page.Traits;

        public void Carry(ClientMessage message) =>
            Later(() => Relay.WhenRunning(() => Relay.Component.Receive(Client, message, Relay.Now, Relay)));

        public void Send(ReadOnlyMemory<byte> message, MessageFormat format, Urgency urgency) =>
            Later(() => _page.WhenAwake(() => Read(message)));

        public void Evict(EvictionReason reason, Instant now)
        {
            if (reason != EvictionReason.Stopping || _page._connection != this)
                return;

            _page.Break();
            _page.Dismissed?.Invoke();
        }

        private void Read(ReadOnlyMemory<byte> message)
        {
            _page.Received++;
            _page.NoteForWaking(message);
            if (message.Span.SequenceEqual("""{"type":"relay:move"}"""u8))
                _page.AskedToMove?.Invoke();
            else if (Socket is null)
                _page.Client.Receive(message, Relay.Now);
            else
                Socket.Receive(message);
        }

        private void Later(Action arrive) => _page._network.After(Delay, () =>
        {
            if (_page._connection == this && _page._network.Polled.Contains(Relay))
                arrive();
        });
    }
}

/// <summary>Stands between one connection of a <see cref="VirtualPage"/> and its client.</summary>
internal interface IPageSocket
{
    void Receive(ReadOnlyMemory<byte> message);

    void Close();
}
