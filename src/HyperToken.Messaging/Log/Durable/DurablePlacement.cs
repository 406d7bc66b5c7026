using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Keepers;

namespace HyperToken.Messaging.Log;

/// <summary>Compares the members' declarations, makes a topic durable once all have declared it, and chooses its replicas.</summary>
internal sealed class DurablePlacement(LogContext context, StreamCatalog catalog, DurableMembers members, DurableStorage storage)
{
    private readonly Dictionary<DurableTopic, bool> _reportedRoles = [];
    private readonly Dictionary<DurableTopic, DurableTopicReport> _reports = [];
    private MemberProfile _profile = new();
    private bool _hasSeenFiles;
    private (int Count, int Topics, int ActiveTopics) _placedFor;

    /// <summary>Returns the parts of a topic's report that follow from the members.</summary>
    public DurableTopicReport ReportOf(DurableTopic topic) => _reports.GetValueOrDefault(topic) ?? new DurableTopicReport(topic.Name);

    /// <summary>
    /// Whether a topic is known to be not durable yet, or not any more. A member that has not been heard from decides nothing.
    /// </summary>
    public bool IsBroadcast(DurableTopic topic)
    {
        if (topic.IsDeclared)
            return !topic.IsActive && members.IsKnown && ReportOf(topic).NotDeclaredBy.Count > 0;

        return topic is { IsActive: false, IsKnownFromMember: true } || (members.AllRespond && !members.IsDeclaredByAny(topic));
    }

    /// <summary>
    /// Whether a topic is declared or holds messages. Otherwise it is passed on to nobody, and ends with the running nodes.
    /// </summary>
    public bool IsInUse(DurableTopic topic) => topic.Bytes > 0 || members.IsDeclaredByAny(topic);

    public void Update(bool isDraining, bool isStopping)
    {
        var hasChanged = members.Refresh();
        var sizes = (members.Count, catalog.DurableTopics.Count, catalog.DurableTopics.Count(each => each.IsActive));
        hasChanged = hasChanged || sizes != _placedFor;
        _placedFor = sizes;
        if (hasChanged)
            Activate();

        var hasResigned = isDraining && MayResign();
        var profile = new MemberProfile
        {
            Name = context.Settings.NodeName,
            HasFile = storage.IsFile,
            IsStopping = isStopping || hasResigned,
            IsDraining = isDraining,
            IsFailing = storage.IsFailing,
            MaxPayload = context.PeerSettings.Broadcast.MaxPayloadBytes,
            Topics = { catalog.DurableTopics.Where(IsInUse).Take(LogFrame.MaxDurableTopics).Select(Describe) },
        };
        if (!profile.Equals(_profile))
        {
            _profile = profile;
            hasChanged = true;
        }

        foreach (var topic in hasChanged ? catalog.DurableTopics : [])
        {
            SetBudget(topic);
            topic.NeedsReview = true;
            topic.HasResigned = hasResigned;
            if (topic.IsActive && members.IsKnown)
                Place(topic);
            WarnWithoutFiles(topic);
            Compare(topic);
        }

        members.Greet(_profile, [.. catalog.DurableTopics.SelectMany(topic => topic.OtherReplicas)]);
    }

    private static DeclaredTopic Describe(DurableTopic topic) => new()
    {
        Name = topic.Name,
        Replicas = topic.Declaration.Replicas,
        Copies = topic.Declaration.Copies,
        KeepForMillis = (long)(topic.Declaration.KeepFor?.TotalMilliseconds ?? 0),
        KeepBytes = topic.Declaration.KeepBytes ?? 0,
        IsDeclared = topic.IsDeclared,
        IsActive = topic.IsActive,
        MinCopies = topic.Declaration.MinCopies,
        IsInMemory = topic.Declaration.IsInMemory,
    };

    /// <summary>Returns the options that all members must agree on.</summary>
    private static DurableDeclaration Read(DeclaredTopic topic) => new(topic.Name)
    {
        Replicas = topic.Replicas,
        Copies = topic.Copies,
        KeepFor = topic.KeepForMillis == 0 ? null : TimeSpan.FromMilliseconds(topic.KeepForMillis),
        KeepBytes = topic.KeepBytes == 0 ? null : topic.KeepBytes,
    };

    /// <summary>Also takes the options for publishing, so that this node's messages are as safe as those of the declaring member.</summary>
    private static DurableDeclaration Adopt(DeclaredTopic topic)
    {
        var declaration = Read(topic) with { IsInMemory = topic.IsInMemory };
        return topic.MinCopies == 0 ? declaration : declaration with { MinCopies = topic.MinCopies };
    }

    /// <summary>A draining node resigns as a replica, unless publishers need it for their copies.</summary>
    private bool MayResign()
    {
        var staying = Array.FindAll(members.Listed, member => member.IsStaying && !member.Profile!.IsFailing);
        return catalog.DurableTopics.All(topic => topic.Declaration.Copies <= staying.Length)
            && (!storage.IsFile || Array.Exists(staying, member => member.Profile!.HasFile));
    }

    private void Activate()
    {
        foreach (var theirs in members.Listed.SelectMany(member => member.Profile?.Topics ?? []).Where(each => each.IsActive))
        {
            if (catalog.FindTopic(theirs.Name) is null && catalog.DurableTopics.Count >= 2 * LogFrame.MaxDurableTopics)
            {
                context.Counters.Dropped++;
                context.Warn(nameof(Activate), $"The members declare too many durable topics, so this node ignores '{theirs.Name}'.");
            }
            else if (catalog.ActivateTopic(theirs.Name) is { IsDeclared: false } adopted && theirs.IsDeclared)
            {
                adopted.Declaration = Adopt(theirs);
            }
        }

        foreach (var topic in catalog.DurableTopics.Where(each => !each.IsActive))
        {
            topic.IsActive = members.AllRespond && !NotDeclaredBy(topic).Any();
            topic.IsKnownFromMember |= members.IsDeclaredByAny(topic);
        }

        var declared = members.Listed.SelectMany(member => member.Profile?.Topics ?? []).Where(each => each.IsDeclared);
        context.Announced.Update(declared.Select(each => each.Name), isComplete: members.AllRespond);
    }

    /// <summary>A budget that is meant for files must not fill the memory of a node that stands in for one.</summary>
    private void SetBudget(DurableTopic topic)
    {
        var declared = topic.Declaration.KeepBytes;
        var memory = (long)context.PeerSettings.Broadcast.Repair.MaxBytes;
        topic.IsBesideFiles = !storage.IsFile && members.Listed.Any(member => member.Profile?.HasFile == true);
        _hasSeenFiles |= topic.IsBesideFiles;
        topic.KeepBytes = storage.IsFile ? declared ?? context.Settings.KeepBytes
            : _hasSeenFiles ? Math.Min(declared ?? memory, memory)
            : declared ?? memory;
    }

    private void WarnWithoutFiles(DurableTopic topic)
    {
        if (!storage.IsFile && !topic.IsBesideFiles && members.AllRespond && !_profile.IsDraining
            && topic is { IsDeclared: true, Declaration.IsInMemory: false })
        {
            context.Warn(nameof(WarnWithoutFiles), $"The durable topic '{topic.Name}' will refuse messages, because no member has a log "
                + "file. Set hypertoken.log.path (LogPath), or declare the topic with in-memory = on (InMemory).");
        }
    }

    private void Place(DurableTopic topic)
    {
        // Null stands for this node. All members have to use the same number, even if their declarations conflict.
        var count = members.Listed.Select(member => member.DeclarationOf(topic)).Where(each => each?.IsDeclared == true)
            .Select(each => each!.Replicas).Append(topic.Declaration.Replicas).Max();
        var candidates = members.Listed.Append(null).Where(member => ProfileOf(member)?.IsStopping == false)
            .OrderBy(member => member?.Peer.ClusterAddress ?? context.ClusterAddress, StringComparer.Ordinal).ToArray();
        var regular = Choose(candidates);
        var replicas = regular.All(IsAvailable) ? regular : Choose([.. candidates.Where(IsAvailable)]);

        if (!_reportedRoles.TryGetValue(topic, out var wasRegular) || wasRegular != regular.Contains(null))
        {
            _reportedRoles[topic] = regular.Contains(null);
            context.Output.OnDurableRoleChanged(topic.Declaration, _reportedRoles[topic]);
        }

        DurableMember[] others = [.. replicas.OfType<DurableMember>()];
        topic.IsRegularReplica = regular.Contains(null);
        if (topic.IsReplica == replicas.Contains(null) && topic.OtherReplicas.SequenceEqual(others))
            return;

        Array.ForEach(topic.OtherReplicas, member => member.CopyOf(topic).Settled.Clear());
        if (replicas.Contains(null) && !topic.IsReplica)
            ExpectInventories(topic);

        foreach (var stream in topic.Streams.Where(each => replicas.Contains(null) ? !topic.IsReplica : !each.Held.IsEmpty))
            topic.Announce(stream);
        topic.IsReplica = replicas.Contains(null);
        topic.OtherReplicas = others;
        topic.IsShared |= topic.HasOtherReplicaWithFile;
        topic.ReplicasSince = context.Now;

        bool IsAvailable(DurableMember? member) => member?.IsResponsive != false && !ProfileOf(member)!.IsFailing;

        // A draining member that could not resign must not keep a member that stays from becoming a replica.
        DurableMember?[] Choose(DurableMember?[] among) =>
        [
            .. Placement.Choose(topic.Name, among, count, Describe)
                .Union(Placement.Choose(topic.Name, among.Where(member => !ProfileOf(member)!.IsDraining), count, Describe)),
        ];
    }

    /// <summary>A member lists its streams again for a new replica, but not for one of whose short break it has not heard.</summary>
    private void ExpectInventories(DurableTopic topic)
    {
        foreach (var copy in members.All.Select(member => member.CopyOf(topic)).Where(each => each.Sent.Role is { IsReplica: false }))
            copy.HasListedToReplica = false;
    }

    private MemberProfile? ProfileOf(DurableMember? member) => member is null ? _profile : member.Profile;

    private (string, bool, RegionId) Describe(DurableMember? member) =>
        (ProfileOf(member)!.Name, ProfileOf(member)!.HasFile, (member?.Peer.Contact ?? context.Self).Region);

    private IEnumerable<string> NotDeclaredBy(DurableTopic topic) =>
        members.Listed.Where(member => member.Profile is not null && member.DeclarationOf(topic)?.IsDeclared != true)
            .Select(member => member.Name).Concat(topic.IsDeclared ? [] : [_profile.Name]);

    private void Compare(DurableTopic topic)
    {
        var own = Read(Describe(topic));
        var report = _reports[topic] = new DurableTopicReport(topic.Name)
        {
            IsActive = topic.IsActive,
            NotDeclaredBy = [.. NotDeclaredBy(topic)],
            ConflictsWith = [.. members.Listed.Where(Conflicts).Select(member => member.Name)],
            Replicas = [.. topic.OtherReplicas.Select(each => each.Name).Concat(topic.IsReplica ? [_profile.Name] : []).Order()],
            IsReplica = topic.IsReplica,
            IsAlone = members is { IsKnown: true, Count: 1 },
            KeepBytes = topic.KeepBytes,
        };

        if (report.ConflictsWith is [var other, ..])
        {
            context.Warn(nameof(Conflicts), $"Member {other} declares the durable topic '{topic.Name}' with other options or by another "
                + "pattern. Give all members the same hypertoken.topics.durable.");
        }
        else if (report.NotDeclaredBy is [var lacking, ..] && members.IsKnown && IsInUse(topic))
        {
            var consequence = topic.IsActive
                ? "The topic stops being durable when no member has it any more"
                : "Until all members have it, the topic is broadcast, and is not durable";
            context.Warn(nameof(NotDeclaredBy), $"Member {lacking} lacks '{topic.Name}' in hypertoken.topics.durable. {consequence}.");
        }

        bool Conflicts(DurableMember member) => topic.IsDeclared && (member.DeclarationOf(topic) is { IsDeclared: true } theirs
            ? Read(theirs) != own
            : member.Profile?.Topics.Any(each => each.IsDeclared && TopicPattern.Overlap(each.Name, topic.Name)) == true);
    }
}
