using System.Text.Json;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Wire;
using static HyperToken.Rooms.Clients.JsonFields;

namespace HyperToken.Rooms.Relaying;

/// <summary>A <see cref="RoomClient"/>'s view of its room: the other clients, the state, and each author's last sequence number.</summary>
internal sealed class RoomView(IRoomClientOutput output, Reunions reunions, Unicasts unicasts)
{
    /// <summary>More authors than a relay's history holds, so that no replayed broadcast is delivered twice.</summary>
    private const int MaxAuthors = 20_000;

    private readonly Dictionary<string, KnownPeer> _peers = [];

    /// <summary>The room's clients that are not members. The relay announces them one by one, outside the member list.</summary>
    private readonly Dictionary<string, KnownPeer> _plainClients = [];

    private Dictionary<string, (ulong Stay, ulong Last)> _lastByAuthor = [];
    private Dictionary<string, (ulong Stay, ulong Last)> _olderLastByAuthor = [];
    private StateEntry[] _snapshot = [];

    /// <summary>The range of the stamps whose deletions the relay may have forgotten.</summary>
    private (double First, double Last) _forgotten;

    public string OwnId { get; set; } = "";

    public string? OwnUser { get; set; }

    public IReadOnlyDictionary<string, KnownPeer> Peers => _peers;

    public RoomState State { get; } = new();

    /// <summary>The number of clients in the room, this one included.</summary>
    public int Size { get; private set; }

    /// <summary>The id of the page that has been in the room the longest, or null.</summary>
    public string? HostPageId { get; private set; }

    /// <summary>The position in each relay's stream, or null until the client has first entered the room.</summary>
    public Dictionary<ulong, ulong>? Positions { get; private set; }

    /// <summary>The stamp for new keys while the room is provisional, otherwise 0. It outlasts a lost connection.</summary>
    public double NewKeyStamp { get; private set; }

    /// <summary>Whether a client is in the room without being a member.</summary>
    public bool IsPlainClient(string id) => _plainClients.ContainsKey(id);

    public void BeginJoin()
    {
        _plainClients.Clear();
        _forgotten = default;
        _snapshot = [];
    }

    /// <summary>Applies the relay's snapshot of the room.</summary>
    /// <returns>The entries of the state that the relay lacks.</returns>
    public StateEntry[] CompleteJoin(JsonElement response, RecentWrites recent)
    {
        JsonElement[] members = [.. response.GetProperty("members").EnumerateArray()];
        foreach (var id in _peers.Keys.Except(members.Select(member => TextOf(member, "id")!)).Except(_plainClients.Keys).ToArray())
            Remove(id);
        foreach (var member in members)
            PutMember(member);
        foreach (var plainClient in _plainClients.Values)
            Put(plainClient);

        Positions ??= [];
        NewKeyStamp = response.GetProperty("member").TryGetProperty("provisional", out var stamp) ? stamp.GetDouble() : 0;
        ApplyHeader(response);
        var lacking = MergeSnapshot(recent.ByKey());
        _snapshot = [];
        return lacking;
    }

    /// <summary>Processes a message of the relay about the room.</summary>
    public void Handle(JsonElement message, bool isInRoom)
    {
        if (TextOf(message, "fromPeerId") is { } sender)
        {
            OnMessage(sender, _plainClients.GetValueOrDefault(sender)?.User, message, post: null);
            return;
        }

        switch (TextOf(message, "type"))
        {
            case "peer:joined":
                var joined = new KnownPeer(TextOf(message, "peerId")!, TextOf(message, "user"), ProfileJson: "null");
                _plainClients[joined.Id] = joined;
                if (isInRoom)
                    Put(joined);

                break;
            case "peer:left" when _plainClients.Remove(TextOf(message, "peerId")!):
                Remove(TextOf(message, "peerId")!);
                break;
            case "room:state":
                _snapshot = MemberMessage.EntriesOf(message.GetProperty("entries"));
                _forgotten = message.TryGetProperty("forgotten", out var range) ? (range[0].GetDouble(), range[1].GetDouble()) : default;
                break;
            case "room:letter":
                ApplyItem(message);
                break;
            case "room:news":
                foreach (var item in message.GetProperty("items").EnumerateArray())
                    ApplyItem(item);

                ApplyHeader(message);
                break;
            case "room:refused":
                RollBack(message);
                break;
        }
    }

    public void SetStateEntry(StateEntry entry, string? from, string? user)
    {
        var before = State.Find(entry.Key)?.Value ?? "";
        State.Set(entry);
        if (entry.Value != before)
            output.StateChanged(entry.Key, entry.Value, from, user);
    }

    private static KnownPeer PeerOf(JsonElement member) =>
        new(TextOf(member, "id")!, TextOf(member, "user"), FieldOf(member, "me").GetRawText());

    /// <summary>Returns the entries that the relay lacks. Either side may have forgotten deletions that the other has missed.</summary>
    private StateEntry[] MergeSnapshot(Dictionary<string, (double Stamp, bool IsDeletion)> recent)
    {
        var theirs = _snapshot.ToDictionary(entry => entry.Key);
        foreach (var entry in State.Entries.Where(IsDeletedAtRelay).ToArray())
        {
            State.Remove(entry.Key);
            if (entry.Value.Length > 0)
                output.StateChanged(entry.Key, "", from: null, user: null);
        }

        var byDeletedHere = _snapshot.ToLookup(IsDeletedHere);
        StateEntry[] lacking =
        [
            .. byDeletedHere[true].Select(entry => new StateEntry { Key = entry.Key, Stamp = recent[entry.Key].Stamp }),
            .. State.Entries.Where(entry => RoomState.Replaces(entry, theirs.GetValueOrDefault(entry.Key))),
        ];
        Merge([.. byDeletedHere[false]], from: null, user: null);
        return lacking;

        bool IsDeletedAtRelay(StateEntry entry) => entry.Stamp >= _forgotten.First && entry.Stamp <= _forgotten.Last
            && !theirs.ContainsKey(entry.Key) && !recent.ContainsKey(entry.Key);

        bool IsDeletedHere(StateEntry entry) =>
            State.Find(entry.Key) is null && recent.TryGetValue(entry.Key, out var own) && own.IsDeletion && own.Stamp > entry.Stamp;
    }

    private void ApplyHeader(JsonElement message)
    {
        if (message.TryGetProperty("size", out var size))
        {
            Size = size.GetInt32();
            HostPageId = TextOf(FieldOf(message, "host"), "id");
        }

        if (message.TryGetProperty("provisional", out var stamp))
            NewKeyStamp = stamp.GetDouble();
        if (Positions is null || !message.TryGetProperty("at", out var at))
            return;

        foreach (var (stream, position) in MemberMessage.PositionsOf(at))
            Positions[stream] = Math.Max(position, Positions.GetValueOrDefault(stream));
    }

    private void ApplyItem(JsonElement item)
    {
        var from = TextOf(item, "from");
        var user = TextOf(item, "user");
        var post = PairOf(FieldOf(item, "post"));
        if (item.TryGetProperty("id", out _))
            PutMember(item);
        else if (TextOf(item, "left") is { } id)
            Remove(id);
        else if (item.TryGetProperty("entries", out var entries))
            Merge(MemberMessage.EntriesOf(entries), from, user);
        else if (from == OwnId)
            return;
        else if (item.TryGetProperty("message", out var message))
            OnMessage(from!, user, message, post);
        else if (post is { } evictedPost)
            TryAdvance(from!, evictedPost, isLost: true);
    }

    private void OnMessage(string from, string? user, JsonElement message, (ulong Stay, ulong Number)? post)
    {
        var type = TextOf(message, "type");
        var payload = FieldOf(message, "payload");
        var isBroadcast = string.IsNullOrEmpty(TextOf(message, "targetPeerId"));
        if (!isBroadcast && type == "p2p")
        {
            if (!unicasts.Receive(from, payload))
                return;

            if (TextOf(payload, "type") == Reunions.MessageType)
                OnReunion(from, FieldOf(payload, "payload"));
            else if (TextOf(payload, "type") == AskedByPage.MessageType
                && AskedByPage.Read(from, user, FieldOf(payload, "payload")) is { } request)
                output.Asked(request);
            else
                Deliver(payload);
        }
        else if (isBroadcast && type == "hypertoken:broadcasts" && payload.ValueKind == JsonValueKind.Array)
        {
            foreach (var broadcast in payload.EnumerateArray())
                DeliverIfNew(broadcast);
        }
        else
        {
            DeliverIfNew(message);
        }

        void DeliverIfNew(JsonElement item)
        {
            if (post is null || TryAdvance(from, PairOf(FieldOf(item, "broadcast")) ?? post.Value, isLost: false))
                Deliver(item);
        }

        // Skip the internal messages that pages exchange for links, files and signalling, and placeholders.
        void Deliver(JsonElement item)
        {
            if (TextOf(item, "type") is { } kind && !kind.StartsWith("hypertoken:", StringComparison.Ordinal))
                output.Received(from, user, kind, FieldOf(item, "payload"), isBroadcast);
        }
    }

    /// <summary>Records a broadcast's sequence number and reports any gap. Returns false for a duplicate.</summary>
    private bool TryAdvance(string author, (ulong Stay, ulong Number) numbers, bool isLost)
    {
        var isKnown = _lastByAuthor.TryGetValue(author, out var last) || _olderLastByAuthor.TryGetValue(author, out last);
        if (isKnown && numbers.CompareTo(last) <= 0)
            return false;

        var missed = (isKnown && last.Stay == numbers.Stay ? numbers.Number - last.Last - 1 : 0) + (isLost ? 1UL : 0);
        if (missed > 0)
            output.Missed(author, missed);
        if (_lastByAuthor.Count >= MaxAuthors)
        {
            _olderLastByAuthor = _lastByAuthor;
            _lastByAuthor = [];
        }

        _lastByAuthor[author] = numbers;
        return true;
    }

    private void Merge(StateEntry[] entries, string? from, string? user)
    {
        foreach (var entry in entries.Where(State.IsNewer))
            SetStateEntry(entry, from, user);
    }

    private void RollBack(JsonElement refusal)
    {
        var relayEntries = MemberMessage.EntriesOf(refusal.GetProperty("entries")).ToDictionary(entry => entry.Key);
        foreach (var refused in MemberMessage.EntriesOf(refusal.GetProperty("refused")))
        {
            if (State.Find(refused.Key)?.Stamp != refused.Stamp)
                continue;

            // A refused entry comes back without its value, so setting it reports the key as deleted.
            SetStateEntry(relayEntries.GetValueOrDefault(refused.Key) ?? refused, from: null, user: null);
            if (!relayEntries.ContainsKey(refused.Key))
                State.Remove(refused.Key);
        }

        output.Failed(TextOf(refusal, "message")!);
    }

    private void OnReunion(string from, JsonElement count)
    {
        if (count.ValueKind == JsonValueKind.Number && count.TryGetUInt64(out var number) && reunions.OnCount(from, number)
            && _peers.TryGetValue(from, out var peer))
        {
            Remove(from);
            Put(peer);
        }
    }

    private void PutMember(JsonElement member)
    {
        var peer = PeerOf(member);
        if (peer.Id != OwnId && !_peers.ContainsKey(peer.Id))
            reunions.OnJoined(peer.Id);

        Put(peer);
    }

    private void Put(KnownPeer peer)
    {
        var before = _peers.GetValueOrDefault(peer.Id);
        if (peer.Id != OwnId && peer != before)
        {
            _peers[peer.Id] = peer;
            output.PeerChanged(before, _peers[peer.Id]);
        }
    }

    private void Remove(string id)
    {
        if (_peers.Remove(id, out var peer))
            output.PeerChanged(peer, now: null);
    }
}
