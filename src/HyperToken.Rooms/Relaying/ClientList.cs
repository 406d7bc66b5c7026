using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// All clients of a relay. Each new client is sent a notice about every <i>announced</i> client. The notices are cached in shared batches.
/// Otherwise a relay with thousands of clients would hold millions of notices when many join at once.
/// </summary>
/// <param name="maxAnnounced">The maximum number of announced clients. Each costs a notice for every client in the lobby.</param>
/// <param name="counters">The counters to update.</param>
internal sealed class ClientList(int maxAnnounced, RelayCounters counters)
{
    private const int BatchSize = 256;
    private readonly Dictionary<string, RelayClient> _byId = [];
    private readonly List<RelayClient> _clients = [];
    private readonly List<MessageBatch?> _batches = [];
    private readonly HashSet<RelayClient> _announced = [];

    /// <summary>The number of clients.</summary>
    public int Count => _clients.Count;

    /// <summary>The clients in no particular order.</summary>
    public IReadOnlyList<RelayClient> All => _clients;

    /// <summary>Returns the client with an id, or null.</summary>
    public RelayClient? Find(string id) => _byId.GetValueOrDefault(id);

    public void Add(RelayClient client)
    {
        _byId.Add(client.Id, client);
        client.ListIndex = _clients.Count;
        _clients.Add(client);
        if (client.ListIndex % BatchSize == 0)
            _batches.Add(null);

        InvalidateBatch(client.ListIndex);
    }

    /// <returns>False if the client was not on the list.</returns>
    public bool Remove(RelayClient client)
    {
        if (!_byId.Remove(client.Id))
            return false;

        // Move the last client to the free index.
        var last = _clients[^1];
        InvalidateBatch(last.ListIndex);
        InvalidateBatch(client.ListIndex);
        _clients[client.ListIndex] = last;
        last.ListIndex = client.ListIndex;
        _clients.RemoveAt(_clients.Count - 1);
        if (_clients.Count % BatchSize == 0)
            _batches.RemoveAt(_batches.Count - 1);

        return true;
    }

    /// <summary>
    /// Puts a client into the roster that newcomers get, and returns whether the lobby is to be told of it. A client that leaves makes room
    /// for the next, so that newcomers keep hearing of some clients to synchronize with.
    /// </summary>
    public bool TryAnnounce(RelayClient client)
    {
        if (_announced.Count >= maxAnnounced)
        {
            counters.PresenceWithheld++;
            return false;
        }

        InvalidateBatchOf(client);
        return _announced.Add(client);
    }

    /// <summary>Takes a client out of the roster, and returns whether it was announced.</summary>
    public bool Withdraw(RelayClient client)
    {
        InvalidateBatchOf(client);
        return _announced.Remove(client);
    }

    /// <summary>Sends a listed client the notices about all other announced clients.</summary>
    public void SendRosterTo(RelayClient client)
    {
        var ownBatch = _announced.Contains(client) ? client.ListIndex / BatchSize : -1;
        for (var batch = 0; batch < _batches.Count; batch++)
        {
            var notices = _batches[batch] ??= new MessageBatch(AnnouncedIn(batch).Select(other => other.JoinedNotice));
            if (notices.Count > 0)
                client.Send(notices, except: batch == ownBatch ? AnnouncedIn(batch).TakeWhile(other => other != client).Count() : -1);
        }
    }

    private IEnumerable<RelayClient> AnnouncedIn(int batch) => _clients.Skip(batch * BatchSize).Take(BatchSize).Where(_announced.Contains);

    /// <summary>A client is announced before it is added, and withdrawn after it is removed.</summary>
    private void InvalidateBatchOf(RelayClient client)
    {
        if (Find(client.Id) == client)
            InvalidateBatch(client.ListIndex);
    }

    private void InvalidateBatch(int index) => _batches[index / BatchSize] = null;
}
