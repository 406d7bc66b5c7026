using HyperToken.Overlay.Clients;

namespace HyperToken.Overlay.Relaying;

/// <summary>
/// All clients of a relay. Each new client is sent a notice about every other client. The notices are cached in shared batches. Otherwise a
/// relay with thousands of clients would hold millions of notices when many join at once.
/// </summary>
/// <param name="listsOnlyLobby">Whether the notices leave out the clients that are not in the lobby.</param>
internal sealed class ClientList(bool listsOnlyLobby)
{
    private const int BatchSize = 256;
    private readonly Dictionary<string, RelayClient> _byId = [];
    private readonly List<RelayClient> _clients = [];
    private readonly List<MessageBatch?> _batches = [];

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

    /// <summary>Records that a client may have entered or left the lobby.</summary>
    public void NoteMove(RelayClient client)
    {
        if (listsOnlyLobby)
            InvalidateBatch(client.ListIndex);
    }

    /// <summary>Sends a listed client the notices about all other listed clients.</summary>
    public void SendRosterTo(RelayClient client)
    {
        for (var batch = 0; batch < _batches.Count; batch++)
        {
            var notices = _batches[batch] ??= new MessageBatch(ListedIn(batch).Select(other => other.JoinedNotice));
            var ownNoticeIndex = client.ListIndex / BatchSize == batch ? ListedIn(batch).TakeWhile(other => other != client).Count() : -1;
            client.Send(notices, except: ownNoticeIndex);
        }
    }

    private IEnumerable<RelayClient> ListedIn(int batch) =>
        _clients.Skip(batch * BatchSize).Take(BatchSize).Where(client => !listsOnlyLobby || client.IsInLobby);

    private void InvalidateBatch(int index) => _batches[index / BatchSize] = null;
}
