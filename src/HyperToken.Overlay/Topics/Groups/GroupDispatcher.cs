using HyperToken.Overlay.Log;
using HyperToken.Overlay.Wiring;

namespace HyperToken.Overlay.Topics;

/// <summary>
/// This node's part in running one group. A group is a named subscription whose cursor belongs to no node. The oldest node with a member
/// runs it, and hands its messages to all members. That node claims the role first, and begins when no other claim is left, so two
/// nodes never dispatch at once. A silent node keeps its claim until its session ends.
/// </summary>
internal sealed class GroupDispatcher(
    TopicContext context, IRouterOutput output, Registry registry, RegistryExchange exchange, GroupTasks tasks, SubscriptionKey key)
{
    /// <summary>The pause after a subscription that the log has refused or ended by itself.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long after a dispatcher's last packet another node may take over without its word. It covers two probes of an idle session, and
    /// the leases that the dispatcher has granted since.
    /// </summary>
    private static readonly TimeSpan TakeOverAfter = 2 * GroupTasks.LeaseTime;

    private readonly Instant _joinedAt = context.Now;

    /// <summary>This node's members that tell the keys of the messages. While there is one, the group keeps their order.</summary>
    private readonly Dictionary<Registration, HostRef> _ordering = [];

    /// <summary>The one of them with which the subscription has begun, or none.</summary>
    private HostRef _orderedBy;
    private TimeSpan _ago;
    private Phase _phase;
    private ulong _claimSync;
    private Instant _retryAt;

    private enum Phase
    {
        Following,
        Claiming,
        Starting,
        Running,
        Stopping,
        Stopped,
    }

    public SubscriptionKey Key => key;

    /// <summary>Null while the group's subscription does not run here.</summary>
    public GroupJobs? Jobs { get; private set; }

    /// <summary>Whether this node has to dispatch, and has not saved the group's cursor yet.</summary>
    public bool IsAboutToBegin => IsOldest && (_phase != Phase.Running || HasOtherOrder);

    private bool IsStopping => _phase == Phase.Stopping;

    /// <summary>Whether any input may let it take its next step.</summary>
    public bool IsChanging => _phase is Phase.Claiming or Phase.Stopped || (_phase == Phase.Following && _retryAt > Instant.Zero);

    public IEnumerable<Listener> Members => registry.Like(RegistrationKind.Member, key.Topic, key.Name);

    /// <summary>
    /// The time until which no other node can have taken the group over. That is what a dispatcher cannot know after a pause or across a
    /// cut, so it then marks what it hands out. Outside a cluster, only the end of a session lets another node take over.
    /// </summary>
    public Instant SoleUntil =>
        Members.Select(member => member.Node.Session?.ReachedAt ?? Instant.Never).DefaultIfEmpty(Instant.Never).Min()
        + (context.Self.Member.Length > 0 ? TakeOverAfter : context.Repair.Window);

    private bool HasOtherOrder => Jobs?.IsOrdered == (_ordering.Count == 0);

    private Registration Claim => new(RegistrationKind.Dispatcher, key.Topic, key.Name);

    /// <summary>Members of a cluster come first, because they keep each other's cursors.</summary>
    private bool IsOldest => Members.Select(member => member.Node).MinBy(node => (node.Member.Length == 0, node.Life, node.Id.Prefix)) == context.Self;

    public void OnOwnMember(Registration member, AddSubscriber request)
    {
        _ago = request.Ago;
        if (request.IsOrdered)
            _ordering[member] = request.Subscriber;
    }

    /// <summary>Takes a signal of the group's subscription.</summary>
    public void Handle(SubscriberSignal signal)
    {
        switch (signal)
        {
            case MessageDelivered delivered:
                Jobs?.Add(delivered, Jobs.IsOrdered ? output.KeyOf(delivered.Message, _orderedBy) : null);
                break;
            case DeliveryWithdrawn withdrawn:
                Jobs?.Withdraw(withdrawn.Delivery);
                break;
            case DeliveryHurried hurried:
                Jobs?.Hurry(hurried.Delivery);
                break;
            case SubscriptionBegun:
                _phase = _phase == Phase.Starting ? Phase.Running : _phase;
                break;
            case SubscriptionEnded ended:
                if (ended.Refusal is not null)
                    context.Warn($"{Key}", $"This node cannot dispatch {Key}, and tries again: {ended.Refusal}");

                Jobs?.Close();
                (_phase, _retryAt) = (Phase.Stopped, IsStopping ? Instant.Zero : context.Now + RetryAfter);
                break;
        }
    }

    /// <summary>Takes the next step. Returns false when this node has nothing to do with the group any more.</summary>
    public bool Advance()
    {
        foreach (var gone in _ordering.Keys.Where(member => registry.Find(context.Self, member) is null))
            _ordering.Remove(gone);

        switch (_phase)
        {
            case Phase.Following when IsOldest && context.HasCome(_retryAt):
                exchange.Register(Claim, 1);
                (_phase, _claimSync, _retryAt) = (Phase.Claiming, exchange.Sync(), Instant.Zero);
                break;
            case Phase.Stopped when Jobs?.HasAssignments != true:
            case Phase.Claiming when !IsOldest:
                exchange.Register(Claim, 0);
                (_phase, Jobs) = (Phase.Following, null);
                break;
            case Phase.Claiming when IsUncontested():
                (_phase, Jobs) = (Phase.Starting, new GroupJobs(context, tasks, this) { IsOrdered = _ordering.Count > 0 });
                _orderedBy = _ordering.Values.FirstOrDefault();
                context.Signal(
                    new LogRequest(new StartSubscription(Key, HostRef.None, _joinedAt, _ago) { Window = DeliveryWindow.MaxOpen }));
                break;

            // The messages that wait have keys or have none, so a change of the order takes a new start.
            case Phase.Starting or Phase.Running when !IsOldest || HasOtherOrder:
                _phase = Phase.Stopping;
                Jobs!.Stop();
                context.Signal(new LogRequest(new StopSubscriptions(Key)));
                break;
        }

        return _phase != Phase.Following || Members.Any(member => member.Node == context.Self);
    }

    /// <summary>
    /// A node with a member may have made a claim that is still on its way, so even a silent one has to answer. So does a node of the
    /// cluster that has never answered, because it may have a member.
    /// </summary>
    private bool IsUncontested() =>
        exchange.IsSynced(_claimSync)
        && !exchange.AwaitsMember
        && context.HasCome(registry.LostDispatcherHeardAt + TakeOverAfter ?? Instant.Zero)
        && Members.All(member => member.Node == context.Self || member.Node.Synced >= _claimSync)
        && registry.Like(RegistrationKind.Dispatcher, key.Topic, key.Name).All(claim => claim.Node == context.Self);
}
