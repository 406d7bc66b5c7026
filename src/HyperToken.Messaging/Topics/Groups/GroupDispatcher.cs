using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// This node's part in running one group. A group is a named subscription whose cursor belongs to no node. One node with a member
/// runs it, and hands its messages to all members. That node claims the role first, and begins when no other claim is left, so two nodes
/// never dispatch at once. A silent node keeps its claim until its <see cref="Session"/> ends.
/// </summary>
internal sealed class GroupDispatcher(
    TopicContext context,
    IRouterOutput output,
    Registry registry,
    RegistryExchange exchange,
    GroupTaskAssigner assigner,
    SubscriptionKey key) : IConsumer
{
    /// <summary>The delay before a retry, after the log has rejected or ended the subscription.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long after a dispatcher's last packet another node may take over without a hand-over. It covers two probes of an idle session,
    /// and the leases that the dispatcher has granted since (see <see cref="GroupTaskAssigner"/>).
    /// </summary>
    private static readonly TimeSpan TakeOverAfter = 2 * GroupTaskAssigner.LeaseTime;

    /// <summary>
    /// How long a hand-over waits for messages that are suspected of a crash. If one crashes its member, the dispatcher needs this time to
    /// notice, and to count the attempt in the cursor.
    /// </summary>
    private static readonly TimeSpan WaitForSuspects = 2 * Session.SilenceThreshold;

    private readonly Instant _joinedAt = context.Now;
    private readonly DispatcherElection _election = new(registry, key);

    /// <summary>The local members that supply ordering keys. While there is such a member, the group keeps the order per key.</summary>
    private readonly Dictionary<Registration, IGroupMember> _ordering = [];

    /// <summary>The member whose key function the running subscription uses, or null.</summary>
    private IGroupMember? _orderedBy;
    private TimeSpan _lookback;
    private Phase _phase;

    /// <summary>The number of the registry sync that began with this node's claim. A node that has answered it knows the claim.</summary>
    private ulong _claimSync;
    private Instant _retryAt;
    private Instant _stopAt;
    private (Listener[] All, long Version) _members = ([], -1);

    private enum Phase
    {
        Following,
        Claiming,
        Starting,
        Running,
        AwaitingSuspects,
        Stopping,

        /// <summary>The log hangs, so this node gives up its claim before the subscription has ended.</summary>
        Abandoned,
        Stopped,
    }

    public SubscriptionKey Key => key;

    /// <summary>Null while the group's subscription does not run here.</summary>
    public GroupJobs? Jobs { get; private set; }

    /// <summary>Whether this node has to dispatch, and has yet to save the group's cursor or to apply a change of ordering.</summary>
    public bool IsStartPending => IsElected && (_phase != Phase.Running || HasOrderingChanged);

    /// <summary>Whether the group's subscription still runs on this node, although its last member has left.</summary>
    public bool IsEnding => Jobs is not null && _phase is not (Phase.Stopped or Phase.Abandoned) && Members is [];

    private bool IsStopping => _phase is Phase.AwaitingSuspects or Phase.Stopping or Phase.Abandoned;

    /// <summary>Whether the dispatcher is in transition, so that any input may allow its next step.</summary>
    public bool IsChanging => _phase is Phase.Claiming or Phase.AwaitingSuspects or Phase.Abandoned or Phase.Stopped
        || (_phase == Phase.Following && _retryAt > Instant.Zero);

    public Listener[] Members => _members.Version == registry.GroupsVersion
        ? _members.All
        : (_members = ([.. registry.FindAll(RegistrationKind.Member, key.Topic, key.Name)], registry.GroupsVersion)).All;

    /// <summary>
    /// The time until which no other node can have taken over the group. After a process pause or in a partition this time may have passed,
    /// and the dispatcher then marks its messages as possible duplicates. Outside a cluster, only the end of a session lets another node
    /// take over.
    /// </summary>
    public Instant ExclusiveUntil =>
        Instant.EarliestOf(Members, static member => member.Node.Session?.LastAckedSendTime ?? Instant.Never)
        + (context.Self.ClusterAddress.Length > 0 ? TakeOverAfter : context.RepairSettings.Window);

    /// <summary>Whether the member that supplied the keys has left, or a member supplies keys that the jobs lack.</summary>
    private bool HasOrderingChanged => Jobs is { } jobs && (jobs.IsOrdered ? !_ordering.ContainsValue(_orderedBy!) : _ordering.Count > 0);

    private Registration Claim => new(RegistrationKind.Dispatcher, key.Topic, key.Name);

    private bool IsElected => _election.Winner == context.Self;

    /// <param name="member">A new member on this node.</param>
    /// <param name="lookback">How far in the past the group begins, if it has no cursor.</param>
    public void OnOwnMember(Registration member, TimeSpan lookback)
    {
        _lookback = lookback;
        if (output.MemberOf(member) is { HasOrderingKeys: true } ordering)
            _ordering[member] = ordering;
    }

    public void OnBegun(bool hadCursor) => _phase = _phase == Phase.Starting ? Phase.Running : _phase;

    public void Offer(Job job)
    {
        job.OrderingKey = _orderedBy?.KeyOf(job.Broadcast!);
        Jobs?.Add(job);
    }

    public void OnLoaded(long number, EnvelopeBody message) => Jobs?.OnLoaded(number, message);

    public void Withdraw(long number) => Jobs?.Withdraw(number);

    public void Recall(long number) => Jobs?.Recall(number);

    public void OnSingleRunRecorded(long number) => Jobs?.OnSingleRunRecorded(number);

    public void RetryNow(long number) => Jobs?.RetryNow(number);

    public void OnRetriesOffered() => Jobs?.OnRetriesOffered();

    public void OnGap(LogGap gap)
    {
        if (Array.Find(Members, member => member.Node == context.Self) is { } own)
            output.MemberOf(own.Registration).OnGap(gap);
    }

    /// <summary>Only the dispatcher stops a group's subscription, and it has stopped its jobs before.</summary>
    public void Stop()
    {
    }

    public void OnEnded(string? refusal)
    {
        if (refusal is not null)
            context.Warn($"{Key}", $"This node cannot dispatch {Key}, and tries again: {refusal}");

        Jobs?.Close();
        _retryAt = IsStopping ? Instant.Zero : context.Now + RetryAfter;
        _phase = Phase.Stopped;
    }

    /// <summary>Lets another node take over although the log cannot end the subscription.</summary>
    public void Abandon()
    {
        if (_phase is not (Phase.Starting or Phase.Running or Phase.AwaitingSuspects or Phase.Stopping))
            return;

        _phase = Phase.Abandoned;
        Jobs!.Stop();
        Jobs.Close();
        context.Output.AbandonSubscription(Key);
    }

    /// <summary>Takes the next step. Returns false when this node has nothing to do with the group any more.</summary>
    public bool Advance()
    {
        foreach (var gone in _ordering.Keys.Where(member => registry.Find(context.Self, member) is null))
            _ordering.Remove(gone);

        switch (_phase)
        {
            case Phase.Following when IsElected && context.IsDueElseSchedule(_retryAt):
                exchange.Register(Claim, count: 1);
                _phase = Phase.Claiming;
                _claimSync = exchange.BeginSync();
                _retryAt = Instant.Zero;
                break;
            case Phase.Stopped when Jobs?.HasAssignments != true:
            case Phase.Claiming when !IsElected:
                exchange.Register(Claim, count: 0);
                _phase = Phase.Following;
                Jobs = null;
                break;
            case Phase.Abandoned when !Jobs!.HasAssignments:
                exchange.Register(Claim, count: 0);
                break;
            case Phase.Claiming when IsUncontested():
                _phase = Phase.Starting;
                Jobs = new GroupJobs(context, assigner, this) { IsOrdered = _ordering.Count > 0 };
                _orderedBy = _ordering.Values.FirstOrDefault();
                context.Output.StartSubscription(new ConsumerRequest(Key, this, _joinedAt, _lookback)
                {
                    Window = context.LogSettings.GroupWindow,
                    KeyOf = _orderedBy is null ? null : _orderedBy.KeyOf,
                });
                break;

            // Keys are assigned when messages are queued, so a change of the key function needs a restart of the subscription.
            case Phase.Starting or Phase.Running when !IsElected || HasOrderingChanged:
                _phase = Phase.AwaitingSuspects;
                _stopAt = context.Now + WaitForSuspects;
                Jobs!.Stop();
                break;
        }

        if (_phase == Phase.AwaitingSuspects && (!Jobs!.HasAssignedSuspect || context.IsDueElseSchedule(_stopAt)))
        {
            _phase = Phase.Stopping;
            context.Output.StopSubscription(Key);
        }

        return _phase != Phase.Following || Members.Any(member => member.Node == context.Self);
    }

    /// <summary>
    /// Whether no other node can still claim the dispatcher's role. Every node with a group member must respond, even a silent node,
    /// because its claim may still be in flight. So must a cluster node that has never responded, because it may have a group member.
    /// </summary>
    private bool IsUncontested() =>
        exchange.IsSynced(_claimSync)
        && !exchange.AwaitsClusterMember
        && context.IsDueElseSchedule(registry.LostDispatcherLastSeenAt + TakeOverAfter ?? Instant.Zero)
        && Members.All(member => member.Node == context.Self || member.Node.LastAnsweredSync >= _claimSync)
        && registry.FindAll(RegistrationKind.Dispatcher, key.Topic, key.Name).All(claim => claim.Node == context.Self);
}
