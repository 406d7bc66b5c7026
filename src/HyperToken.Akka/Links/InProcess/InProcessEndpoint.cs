using Akka.Actor;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;

namespace HyperToken.Links;

/// <summary>
/// A peer's endpoint for in-process links. It survives restarts, during which incoming links queue in the peer's mailbox. It owns every
/// connection, in use or not, so that none outlives the peer. The <see cref="LinkBook"/> records which are in use.
/// </summary>
internal sealed class InProcessEndpoint
{
    private readonly HashSet<IPeerConnection> _links = [];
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

    /// <summary>A snapshot of the open links and channels.</summary>
    public IReadOnlyList<IPeerConnection> OpenConnections
    {
        get
        {
            lock (_links)
                return [.. _links];
        }
    }

    /// <summary>Updates the peer's contact record, for future connections and on every open link.</summary>
    public void OnOwnContactChanged(Contact contact)
    {
        _contact = contact;
        foreach (var link in OpenConnections)
            link.OnOwnContactChanged();
    }

    /// <summary>Registers an open connection. Returns false if the peer has stopped.</summary>
    public bool TryAttach(IPeerConnection link)
    {
        lock (_links)
            return !_isClosed && _links.Add(link);
    }

    /// <summary>
    /// Replaces a channel with the link that runs on it. Returns false if the peer has stopped or the channel has closed.
    /// </summary>
    public bool TryReplace(IPeerConnection channel, IPeerConnection link)
    {
        lock (_links)
            return !_isClosed && _links.Remove(channel) && _links.Add(link);
    }

    public void Detach(IPeerConnection link)
    {
        lock (_links)
            _links.Remove(link);
    }

    /// <summary>Whether the peer has stopped.</summary>
    public bool IsClosed => _isClosed;

    /// <summary>Closes every link for a restart of the peer, but keeps accepting new links.</summary>
    public void BeginRestart()
    {
        _isRestarting = true;
        CloseLinks();
    }

    public void EndRestart() => _isRestarting = false;

    /// <summary>Closes every link when the transport stops with its peer. New links are accepted only if the peer is restarting.</summary>
    public void OwnerStopped()
    {
        if (_isRestarting)
            CloseLinks();
        else
            Close();
    }

    /// <summary>Closes every link, and rejects new links.</summary>
    public void Close()
    {
        lock (_links)
            _isClosed = true;

        CloseLinks();
    }

    private void CloseLinks()
    {
        foreach (var link in OpenConnections)
        {
            link.Close(LinkCloseReason.Gone);
            Detach(link);
        }
    }
}
