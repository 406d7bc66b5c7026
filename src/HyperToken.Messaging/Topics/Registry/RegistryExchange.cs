using Google.Protobuf;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// Replicates the <see cref="Registry"/> between all nodes. A new session starts with all registrations of its two nodes, and changes
/// follow. A sync is a round trip to all nodes. Its completion proves that the other nodes have this node's changes, and that this node has
/// theirs.
/// </summary>
internal sealed class RegistryExchange(TopicContext context, SessionTable sessions, Registry registry)
{
    private const int MaxNameLength = 256;
    private static readonly TimeSpan MaxOfflineTime = TimeSpan.FromDays(3650);

    private readonly HashSet<Registration> _changed = [];
    private ulong _lastSync = 1;
    private bool _wantsSync;

    /// <summary>Whether <see cref="Flush"/> has something to send.</summary>
    public bool HasChanges => _wantsSync || _changed.Count > 0;

    /// <inheritdoc cref="SessionTable.AwaitsClusterMember"/>
    public bool AwaitsClusterMember => sessions.AwaitsClusterMember;

    /// <summary>Sets the number of this node's actors under a registration.</summary>
    public void Register(Registration registration, int count)
    {
        if (count == (registry.Find(context.Self, registration)?.ActorCount ?? 0))
            return;

        registry.Set(context.Self, registration, count);
        if (sessions.Nodes.Count > 0)
            _changed.Add(registration);
    }

    /// <summary>Begins a sync, and returns its number. Syncs requested before the next <see cref="Flush"/> are coalesced.</summary>
    public ulong BeginSync()
    {
        _lastSync += _wantsSync ? 0UL : 1;
        _wantsSync = true;
        return _lastSync;
    }

    /// <summary>Whether all nodes but the silent ones have answered a sync.</summary>
    public bool IsSynced(ulong sync) => sessions.Nodes.All(node => node.LastAnsweredSync >= sync || node.IsSilent);

    /// <summary>Passes the pending changes to the sessions. Call it before anything that must not overtake them.</summary>
    public void Flush()
    {
        if (_changed.Count > 0)
        {
            foreach (var node in sessions.Nodes.Where(each => each.IsOpen))
                SendRegistrations(node, _changed);
        }

        if (_wantsSync)
            sessions.SendToAll(new SessionItem { Sync = _lastSync });

        _changed.Clear();
        _wantsSync = false;
    }

    public void OnOpened(TopicNode node)
    {
        var others = sessions.Nodes.Where(other => other is { IsOpen: true, IsSilent: false } && other != node);
        var hello = new NodeHello
        {
            Name = context.Self.Name,
            Member = context.Self.ClusterAddress,
            HasWorkers = true,
            HasDurableTopics = true,
            LastSession = sessions.LastReceiptFor(node.Id),
            Contact = ContactCodec.ToRecord(context.Contact).ToByteString(),
            Nodes = { others.Select(other => ByteString.CopyFrom(other.Id.ToByteArray())) },
            AbsentLogs =
            {
                registry.OfflineLogTopics.ToDictionary(each => each.Key, each => (ulong)(each.Value - context.Now).TotalMilliseconds),
            },
        };
        sessions.Send(node, new SessionItem { Hello = hello });
        SendRegistrations(node, registry.Of(context.Self).Select(own => own.Registration));
        sessions.Send(node, new SessionItem { Sync = _lastSync });
    }

    public void OnHello(TopicNode from, NodeHello hello)
    {
        from.Name = hello.Name[..Math.Min(hello.Name.Length, MaxNameLength)];
        from.ClusterAddress = hello.Member;
        from.Contact =
            ContactCodec.Read(hello.Contact) is { } contact && contact.Id == from.Id && (!context.Contact.IsSigned || contact.Verify())
                ? contact
                : null;
        sessions.OnHello(from);
        foreach (var id in hello.Nodes.Where(each => each.Length == PeerId.Size))
            sessions.EnsureSession(new PeerId(id.Span));
        foreach (var (topic, milliseconds) in hello.AbsentLogs)
            registry.AddOfflineLogTopic(topic, TimeSpan.FromMilliseconds(Math.Min(milliseconds, MaxOfflineTime.TotalMilliseconds)));
    }

    /// <summary>Applies the changes of another node. Returns the registrations that are new, and when they began.</summary>
    public List<(Registration Registration, Instant Since)> OnRegistrations(TopicNode from, RegistrationList list)
    {
        List<(Registration, Instant)> added = [];
        foreach (var change in list.Changes)
        {
            if (registry.Set(from, Registration.Of(change.Name), (int)Math.Min(change.Count, int.MaxValue)))
                added.Add((Registration.Of(change.Name), new Instant(Math.Max(0, change.Since))));
        }

        return added;
    }

    public void OnSync(TopicNode from, ulong sync)
    {
        Flush();
        sessions.Send(from, new SessionItem { Synced = sync });
    }

    private void SendRegistrations(TopicNode to, IEnumerable<Registration> registrations)
    {
        var changes =
            from registration in registrations
            let own = registry.Find(context.Self, registration)
            select new RegistrationCount
            {
                Name = registration.ToMessage(),
                Count = (uint)(own?.ActorCount ?? 0),
                Since = to.Session!.RemoteTimeOf(own?.Since ?? context.Now),
            };
        sessions.Send(to, new SessionItem { Registrations = new RegistrationList { Changes = { changes } } });
    }
}
