using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport;
using HyperToken.Overlay.Identity;
using HyperToken.Transport;
using HyperToken.Transport.Sockets;
using HyperToken.Transport.Tls;

namespace HyperToken.Clustering.Links;

/// <summary>
/// Migrates links between members from Akka.Remote to direct TLS connections (<c>hypertoken.link.cluster-port</c>). Each link starts over
/// Akka.Remote, where both sides prove that they own their peer keys. The accepting side then allows the dialler's key to connect to its
/// TLS port, and the dialler connects there. Thread-safe.
/// </summary>
internal sealed class DirectLinks(ActorSystem system)
{
    /// <summary>The number of tracked nodes at which all nodes that are not cluster members are evicted.</summary>
    private const int MaxNodes = 4096;

    /// <summary>
    /// The number of failed dials before a warning is logged. The first may fail only because the other node does not yet know that this
    /// node is a member.
    /// </summary>
    private const int UnloggedAttempts = 4;

    private static readonly TimeSpan MinBackoff = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMinutes(1);

    private readonly ILoggingAdapter _log = Logging.GetLogger(system, typeof(DirectLinks));
    private readonly Lock _lock = new();
    private readonly Dictionary<Address, Node> _nodes = [];
    private HyperTokenPeer _peer = null!;

    /// <summary>The port at which this node listens, or null if it could not be opened.</summary>
    public int? Port { get; private set; }

    /// <summary>
    /// Returns null under Akka's test transport. Direct links would bypass its cuts, so a test of a partition would prove nothing.
    /// </summary>
    public static DirectLinks? UnlessThrottled(ExtendedActorSystem system)
    {
        if (!system.Provider.DefaultAddress.Protocol.Split('.').Contains(ThrottleTransportAdapter.Scheme))
            return new DirectLinks(system);

        Logging.GetLogger(system, typeof(DirectLinks)).Warning(
            "hypertoken.link.cluster-port is ignored under Akka's test transport (trttl): links stay on Akka.Remote, where tests cut them");
        return null;
    }

    /// <summary>Opens the port until the peer stops. A node that cannot open it still migrates the links that it dials.</summary>
    public async Task StartAsync(HyperTokenPeer peer, int port)
    {
        _peer = peer;
        try
        {
            var listener = await DirectListener.OpenAsync(system, port, _log).ConfigureAwait(false);
            Port = listener.Endpoint.Port;
            peer.Stopped.Register(listener.Dispose);
            _ = listener.RunAsync(HandshakeAsync);
            _log.Info("Members link directly at {Endpoint}", listener.Endpoint);
        }
        catch (SocketException unusable)
        {
            _log.Warning(
                "hypertoken.link.cluster-port {Port} cannot be used, so Akka.Remote carries the links that others dial: {Cause}",
                port,
                unusable.Message);
        }
    }

    /// <summary>Admits the key that a node has proven on an incoming link, and sends that node the port.</summary>
    public async Task InviteAsync(RemoteByteStream remote, PeerId key)
    {
        // The Akka.Remote link must be up on this side first, or it would later replace the direct link.
        await remote.HelloReceived.WaitAsync(remote.Ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (remote.Ended.IsCancellationRequested)
            return;

        lock (_lock)
            GetOrAddNode(remote.Node).Invited = (key, remote);

        remote.AnnounceDirectPort(Port!.Value);
    }

    /// <summary>Migrates a link that this node has dialled. Retries with back-off while the link is open.</summary>
    public async Task MigrateAsync(RemoteByteStream remote, PeerId key)
    {
        try
        {
            await remote.HelloReceived.WaitAsync(remote.Ended).ConfigureAwait(false);
            if (await remote.DirectPort.WaitAsync(remote.Ended).ConfigureAwait(false) is not { } port)
            {
                LogNoDirectPort(remote.Node);
                return;
            }

            var backoff = MinBackoff;
            for (var attempts = 1; await DialAsync(remote, port, key).ConfigureAwait(false) is { } failure; attempts++)
            {
                if (attempts > UnloggedAttempts)
                    LogFallback(remote.Node, LogLevel.WarningLevel, $"its port {port} cannot be used: {failure}");

                await Task.Delay(backoff, remote.Ended).ConfigureAwait(false);
                backoff = 2 * backoff < MaxBackoff ? 2 * backoff : MaxBackoff;
            }
        }
        catch (OperationCanceledException)
        {
            // The link has closed. The next one begins over Akka.Remote again.
        }
    }

    public void LogNoDirectPort(Address address) =>
        LogFallback(address, LogLevel.InfoLevel, "it has no hypertoken.link.cluster-port open.");

    /// <summary>
    /// Forgets the key of a removed member, and closes its direct links and its incoming Akka.Remote link after a grace period.
    /// </summary>
    public async Task CloseAsync(Address address, TimeSpan grace)
    {
        Node? node;
        lock (_lock)
        {
            if (!_nodes.Remove(address, out node))
                return;
        }

        await Task.Delay(grace, _peer.Stopped).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // If the node restarted before its removal, the forgotten key belongs to the new process. Aborting its Akka.Remote link makes it
        // reconnect, which admits the key again.
        node.Invited?.Link.Abort();
        node.Channels.ForEach(stream => stream.Abort());
    }

    /// <summary>Dials a node's port and moves the link there. Returns the reason for a failure, or null on success.</summary>
    private async Task<string?> DialAsync(RemoteByteStream remote, int port, PeerId key)
    {
        var timeout = _peer.Settings.Link.HandshakeTimeout;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(remote.Ended);
        try
        {
            var connection = await new TcpDialler(timeout)
                .OpenAsync(new DnsEndPoint(remote.Node.Host!.Trim('[', ']'), port), deadline)
                .ConfigureAwait(false);
            var stream = await _peer.Connections.Authentication.Tls
                .OpenAsync(new BufferedConnection(connection), remote.RemoteName, isDialler: true, deadline.Token).ConfigureAwait(false);

            // The handshake fails unless the other side has the member's key. It must not refuse the member as a stranger.
            stream.IsClusterMember = true;
            await _peer.Connections.Authentication.RunAsync(stream, isDialler: true, key, deadline.Token).ConfigureAwait(false);
            if (!RegisterOrClose(stream, remote.Node))
                return "it is no longer a member.";

            _peer.Connections.MoveLink(stream, key);
            return null;
        }
        catch (OperationCanceledException) when (!remote.Ended.IsCancellationRequested)
        {
            return $"it did not answer within {timeout.TotalSeconds:0.#} s.";
        }
        catch (Exception failure) when (failure is DialException or AuthenticationException or SocketException or IOException
            or HttpRequestException or TimeoutException)
        {
            return failure.GetBaseException().Message;
        }
    }

    private async Task HandshakeAsync(Stream connection, string remoteName)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(_peer.Stopped);
        deadline.CancelAfter(_peer.Settings.Link.HandshakeTimeout);
        var stream = await _peer.Connections.AcceptTlsAsync(new BufferedConnection(connection), remoteName, deadline.Token)
            .ConfigureAwait(false);
        if (stream is null)
            return;

        if (RegisterOrClose(stream, address: null))
            await _peer.Connections.AcceptAsync(stream, deadline.Token).ConfigureAwait(false);
        else
            _log.Debug(
                "{Remote} is refused at the port for direct links: no member has announced its key {Peer}",
                remoteName,
                stream.Remote.ShortId);
    }

    /// <summary>Registers a stream if it belongs to a member, and closes it otherwise. Returns whether it was registered.</summary>
    /// <param name="stream">The stream.</param>
    /// <param name="address">The node that was dialled, or null to find the node that has announced the stream's key.</param>
    private bool RegisterOrClose(TlsByteStream stream, Address? address)
    {
        lock (_lock)
        {
            var candidates = address is null
                ? _nodes.Where(node => node.Value.Invited?.Key == stream.Remote).Select(node => node.Key)
                : [address];
            if (candidates.FirstOrDefault(each => MemberAddress.IsMember(system, each)) is { } member)
            {
                var node = GetOrAddNode(member);
                node.Channels.RemoveAll(each => each.Ended.IsCompleted);
                node.Channels.Add(stream);
                stream.IsClusterMember = true;
                node.IsFallbackLogged = false;
                return true;
            }
        }

        stream.Close(LinkCloseReason.Gone);
        return false;
    }

    private void LogFallback(Address address, LogLevel level, string reason)
    {
        lock (_lock)
        {
            var node = GetOrAddNode(address);
            if (!node.IsFallbackLogged)
                _log.Log(level, cause: null, $"Akka.Remote carries the link to {address}: {reason}");

            node.IsFallbackLogged = true;
        }
    }

    private Node GetOrAddNode(Address address)
    {
        if (_nodes.Count >= MaxNodes)
        {
            foreach (var nonMember in _nodes.Keys.Where(each => !MemberAddress.IsMember(system, each)))
                _nodes.Remove(nonMember);
        }

        return _nodes.GetValueOrDefault(address) ?? (_nodes[address] = new Node());
    }

    private sealed class Node
    {
        /// <summary>The key that the node last proved over Akka.Remote, and the link on which it did.</summary>
        public (PeerId Key, RemoteByteStream Link)? Invited { get; set; }

        public List<TlsByteStream> Channels { get; } = [];

        /// <summary>Whether it has been logged that the node's link stays on Akka.Remote.</summary>
        public bool IsFallbackLogged { get; set; }
    }
}
