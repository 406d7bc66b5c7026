using HyperToken.Overlay.Clients;

namespace HyperToken.Overlay.Relaying;

/// <summary>
/// All clients of a relay. Each new client is sent a notice about every other client. The notices are cached in shared batches. Otherwise a
/// relay with thousands of clients would hold millions of notices when many join at once.
/// </summary>
internal sealed class ClientList
{
    private const int PageSize = 256;
    private readonly Dictionary<string, RelayClient> _byId = [];
    private readonly List<RelayClient> _clients = [];
    private readonly List<MessageBatch?> _pages = [];

    /// <summary>The number of clients.</summary>
    public int Count => _clients.Count;

    /// <summary>The clients in no particular order.</summary>
    public IReadOnlyList<RelayClient> All => _clients;

    /// <summary>Returns the client with an id, or null.</summary>
    public RelayClient? Find(string id) => _byId.GetValueOrDefault(id);

    public void Add(RelayClient client)
    {
        _byId.Add(client.Id, client);
        client.Place = _clients.Count;
        _clients.Add(client);
        if (client.Place % PageSize == 0)
            _pages.Add(null);

        Changed(client.Place);
    }

    /// <returns>False if the client was not on the list.</returns>
    public bool Remove(RelayClient client)
    {
        if (!_byId.Remove(client.Id))
            return false;

        // Move the last client to the free index.
        var last = _clients[^1];
        Changed(last.Place);
        Changed(client.Place);
        _clients[client.Place] = last;
        last.Place = client.Place;
        _clients.RemoveAt(_clients.Count - 1);
        if (_clients.Count % PageSize == 0)
            _pages.RemoveAt(_pages.Count - 1);

        return true;
    }

    /// <summary>Sends a listed client the notices about all other clients.</summary>
    public void Introduce(RelayClient client)
    {
        for (var page = 0; page < _pages.Count; page++)
        {
            var notices = _pages[page] ??= new MessageBatch(_clients.Skip(page * PageSize).Take(PageSize).Select(other => other.Joined));
            client.Send(notices, except: client.Place / PageSize == page ? client.Place % PageSize : -1);
        }
    }

    private void Changed(int place) => _pages[place / PageSize] = null;
}
