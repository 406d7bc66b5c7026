using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Messaging.Log;

/// <summary>Measures the messages of all durable topics for the node's life cycle.</summary>
internal sealed class DurableHolding(LogContext context, StreamCatalog catalog, DurableMembers members, DurableStorage storage)
{
    private IEnumerable<DurableTopic> Topics => catalog.DurableTopics.Where(topic => topic.IsActive);

    private IEnumerable<DurableStream> Streams => Topics.SelectMany(topic => topic.Streams);

    private string? SilentMember => members.Partners.FirstOrDefault(member => member.IsSilent)?.Name;

    /// <summary>Counts the messages that this node lacks as a replica, has room for, and can fetch.</summary>
    public long LackingOf(DurableTopic topic) =>
        topic is { IsReplica: true, TakesCopies: true } ? topic.Streams.Sum(stream => members.LackingOf(stream).Count) : 0;

    /// <summary>Whether this node is a replica, and has yet to hear what some member holds.</summary>
    public bool AwaitsInventories(DurableTopic topic) =>
        topic.IsReplica && members.Listed.Any(member => member.IsResponsive && !member.CopyOf(topic).HasListedToReplica);

    /// <summary>
    /// Measures a node that stays. It counts what the other replicas lack too, because an orchestrator stops the next node as soon as this
    /// one is ready.
    /// </summary>
    public Holding OfStayingNode() => Measure(LastReportedOf) with
    {
        IsCounting = !members.IsKnown || Topics.Any(IsCounting),
        SilentNode = SilentMember,
        Missing = Topics.Sum(topic => LackingOf(topic) + topic.OtherReplicas.Sum(member => member.CopyOf(topic).Role.Lacking)),
    };

    /// <summary>Measures a draining node. What it accepts meanwhile has its copies elsewhere, and counts only when it leaves.</summary>
    public Holding OfDrainingNode(bool isStopping)
    {
        Func<DurableStream, ulong> lastOf = isStopping ? stream => stream.Last : stream => stream.LastAtDrain;
        var holding = Measure(lastOf);
        var unplaced = Streams.ToDictionary(stream => stream, stream => Own(stream, lastOf).Except(PlacedOf(stream)));
        var missing = unplaced.Values.Sum(messages => messages.Count);
        return holding with
        {
            IsDraining = true,
            IsCounting = (!members.IsKnown && holding.LastCopies > 0) || Topics.Any(HasUnsentRetiredStreams),
            Missing = missing,
            SilentNode = missing > 0 && !members.Listed.Any(member => member.IsStaying) ? SilentMember : null,
            NeededBecause = WhyNeeded(Array.FindAll(members.Listed, member => member.IsStaying), unlinked: 0),
            History = missing - unplaced.Sum(each => each.Key.Unconfirmed(each.Value).Count),
            Obstacle = Topics.SelectMany(topic => SuccessorsOf(topic).Where(each => each.CopyOf(topic).IsFull), (topic, member) =>
                $"'{topic.Name}' is full on {member.Name}").FirstOrDefault(),
        };
    }

    /// <summary>Measures a node that ends without a drain.</summary>
    public Holding OfAbruptEnd() => Measure(LastReportedOf);

    /// <summary>Other nodes have had no time to report the latest messages. A node that is alone has no report to wait for.</summary>
    private ulong LastReportedOf(DurableStream stream) => members.ResponsiveCount > 1 ? stream.LastAtTicks.Three : stream.Last;

    private bool IsCounting(DurableTopic topic) => AwaitsInventories(topic)
        || Array.Exists(topic.OtherReplicas, member => member.CopyOf(topic).Role is { IsReplica: false } or { IsCounting: true });

    private static RangeSet Own(DurableStream stream, Func<DurableStream, ulong> lastOf) =>
        stream.Held.Between(1, lastOf(stream)).Except(stream.Released);

    private static IEnumerable<DurableMember> SuccessorsOf(DurableTopic topic) => topic.OtherReplicas.Where(member => member.IsStaying);

    private static bool HasUnsentRetiredStreams(DurableTopic topic) => SuccessorsOf(topic)
        .Any(member => member.DeclarationOf(topic) is not null && member.CopyOf(topic).RetiredVersion < topic.Retired.Version);

    /// <summary>Returns the messages that a member is known to have or not to need. Only replicas are told of every change.</summary>
    private RangeSet CopiesAt(DurableMember member, DurableStream stream)
    {
        var settled = member.CopyOf(stream.Topic).Settled.GetValueOrDefault(stream) ?? new RangeSet();
        if (!stream.Topic.IsReplica)
            return settled;

        var leavesConfirmedToFiles = stream.Topic.IsWhollyRead && member.Profile?.HasFile == false
            && (storage.IsFile || stream.Topic.IsBesideFiles);
        return settled.Union(member.HeldOf(stream)).Union(leavesConfirmedToFiles ? stream.Confirmed : new RangeSet());
    }

    /// <summary>Returns the messages that all replicas which stay have.</summary>
    private RangeSet PlacedOf(DurableStream stream) => stream.Topic.Needed(SuccessorsOf(stream.Topic))
        .Select(member => CopiesAt(member, stream)).DefaultIfEmpty(new RangeSet()).Aggregate((common, next) => common.Intersect(next));

    private Holding Measure(Func<DurableStream, ulong> lastOf)
    {
        DurableStream[] streams = [.. Streams.Where(stream => !Own(stream, lastOf).IsEmpty)];
        return new Holding(KeptKind.DurableMessages)
        {
            Path = storage.IsFile ? context.FilePath : null,
            LastCopies = streams.Sum(stream => WithoutOtherCopy(stream, stream.Unconfirmed(Own(stream, lastOf))).Count),
            Successors = FindSuccessors(hasMessages: streams is not []),
            Partners = [.. members.Partners],
            NeededBecause = WhyNeeded(members.Listed, unlinked: members.Count - 1 - members.Listed.Length),
        };
    }

    /// <summary>A topic that needs only one copy has nobody left to refuse when its last node stops.</summary>
    private string? WhyNeeded(DurableMember[] staying, int unlinked)
    {
        DurableDeclaration[] declared = [.. catalog.DurableTopics.Where(members.IsDeclaredByAny).Select(topic => topic.Declaration)];
        var count = staying.Length + unlinked;
        if (declared.MaxBy(topic => topic.MinCopies) is { MinCopies: > 1 } topic && count < topic.MinCopies)
            return $"'{topic.Name}' refuses all messages with fewer than {topic.MinCopies} nodes (min-copies), and {count} would stay";

        var hasOnlyFile = storage.IsFile && count > 0 && unlinked == 0 && Array.TrueForAll(staying, each => each.Profile?.HasFile == false);
        return hasOnlyFile && Array.Find(declared, each => !each.IsInMemory) is { } onDisk
            ? $"'{onDisk.Name}' refuses all messages without a log file, and no other node has one"
            : null;
    }

    private RangeSet WithoutOtherCopy(DurableStream stream, RangeSet messages) => members.Listed.Where(member => member.IsStaying)
        .Aggregate(messages, (last, member) => last.IsEmpty ? last : last.Except(CopiesAt(member, stream)).Except(member.HeldOf(stream)));

    /// <summary>A member that does not respond may only be slow, so it counts until the cluster removes it.</summary>
    private Successors FindSuccessors(bool hasMessages)
    {
        var staying = Array.FindAll(members.Listed, member => member.Profile is not ({ IsStopping: true } or { IsDraining: true }));
        var unlinked = members.Count - 1 - members.Listed.Length;
        return staying.Length + unlinked == 0 ? Successors.None
            : hasMessages && unlinked == 0 && Array.TrueForAll(staying, member => member.Profile?.HasFile == false) ? Successors.InMemory
            : Successors.Some;
    }
}
