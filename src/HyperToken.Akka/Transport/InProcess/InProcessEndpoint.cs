using Akka.Actor;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Runtime;

namespace HyperToken.Transport;

/// <summary>
/// A peer's endpoint for in-process links. It survives restarts, during which incoming links queue in the peer's mailbox. It owns every
/// connection, even one over a network, so that none outlives the peer. The <see cref="LinkBook"/> records which are in use.
/// </summary>
internal sealed class InProcessEndpoint
{
    private readonly HashSet<IPeerConnection> _connections = [];
    private volatile Contact _contact;
    private volatile bool _isClosed;
    private volatile bool _isRestarting;

    public InProcessEndpoint(Contact contact, IActorRef peer, IPeerObserver? observer = null)
    {
        _contact = contact;
        Peer = peer;
        Observer = observer;
    }

    /// <summary>The peer's current contact record.</summary>
    public Contact Contact => _contact;

    /// <summary>The peer's actor, which receives frames and is notified when links open and close.</summary>
    public IActorRef Peer { get; }

    public IPeerObserver? Observer { get; }

    public NetworkNames Names { get; init; } = NetworkNames.None;

    /// <summary>Whether the peer has banned another. Any thread may call it.</summary>
    public Func<PeerId, bool> IsBanned { get; set; } = static _ => false;

    /// <summary>A snapshot of the open links and streams.</summary>
    public IReadOnlyList<IPeerConnection> OpenConnections
    {
        get
        {
            lock (_connections)
                return [.. _connections];
        }
    }

    /// <summary>Updates the peer's contact record, for future connections and on every open link.</summary>
    public void OnOwnContactChanged(Contact contact)
    {
        _contact = contact;
        foreach (var connection in OpenConnections)
            connection.OnOwnContactChanged();
    }

    /// <summary>Registers an open connection. Returns false if the peer has stopped.</summary>
    public bool TryAttach(IPeerConnection connection)
    {
        lock (_connections)
            return !_isClosed && _connections.Add(connection);
    }

    /// <summary>
    /// Replaces a stream with the link that runs on it. Returns false if the peer has stopped or the stream has closed.
    /// </summary>
    public bool TryReplace(IPeerConnection stream, IPeerConnection link)
    {
        lock (_connections)
            return !_isClosed && _connections.Remove(stream) && _connections.Add(link);
    }

    public void Detach(IPeerConnection connection)
    {
        lock (_connections)
            _connections.Remove(connection);
    }

    /// <summary>Whether the peer has stopped.</summary>
    public bool IsClosed => _isClosed;

    /// <summary>Closes every link for a restart of the peer, but keeps accepting new links.</summary>
    public void BeginRestart()
    {
        _isRestarting = true;
        CloseConnections();
    }

    public void EndRestart() => _isRestarting = false;

    /// <summary>Closes every link when the transport stops with its peer. New links are accepted only if the peer is restarting.</summary>
    public void OwnerStopped()
    {
        if (_isRestarting)
            CloseConnections();
        else
            Close();
    }

    /// <summary>Closes every link, and rejects new links.</summary>
    public void Close()
    {
        lock (_connections)
            _isClosed = true;

        CloseConnections();
    }

    private void CloseConnections()
    {
        foreach (var connection in OpenConnections)
        {
            connection.Close(LinkCloseReason.Gone);
            Detach(connection);
        }
    }
}
