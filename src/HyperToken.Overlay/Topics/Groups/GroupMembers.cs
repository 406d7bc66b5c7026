using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Topics;

/// <summary>
/// Hands dispatchers' messages to the members of groups on this node, keeps their leases, and reports what has become of each.
/// </summary>
internal sealed class GroupMembers(TopicContext context, IRouterOutput output, SessionTable sessions, Registry registry)
{
    private readonly Dictionary<(TopicNode Dispatcher, ulong Number), OpenTask> _open = [];
    private Instant _expireAt;

    /// <summary>The messages that members have and have not confirmed, unless their dispatcher has taken them back.</summary>
    public IEnumerable<OpenTask> Open => _open.Values.Where(task => !IsExpired(task));

    /// <param name="dispatcher">The node that has sent it.</param>
    /// <param name="task">The task.</param>
    /// <param name="message">Its message, or null if that is malformed. Then it counts as confirmed, or it would hold up the group for ever.</param>
    public void OnTask(TopicNode dispatcher, GroupTask task, TopicMessage? message)
    {
        ForgetExpired();
        var open = new OpenTask(dispatcher, task.Number, Registration.Of(task.To), context.Now)
        {
            HasLease = task.HasUnmarkedUntil,
            UnmarkedUntil = task.MayBeRepeated ? Instant.Zero : task.HasUnmarkedUntil ? new Instant(task.UnmarkedUntil) : Instant.Never,
        };
        if (message is null || registry.Find(context.Self, open.Member) is null)
        {
            Report(open, new GroupTaskResult { IsConfirmed = message is null });
            return;
        }

        _open[(dispatcher, task.Number)] = open;
        output.Deliver(message, open);
    }

    public void OnRenewal(TopicNode dispatcher, LeaseRenewal renewal)
    {
        foreach (var task in _open.Values.Where(each => each.Dispatcher == dispatcher && each.UnmarkedUntil != Instant.Zero))
        {
            if ((task.Member.Name, task.Member.Label) == (renewal.Topic, renewal.Group))
                task.UnmarkedUntil = Instant.Max(task.UnmarkedUntil, new Instant(renewal.Until));
        }
    }

    /// <summary>Marks a message, and then tells its dispatcher that another member may get it. A later confirmation still counts.</summary>
    public void OnRevoked(TopicNode dispatcher, ulong number)
    {
        if (!_open.Remove((dispatcher, number), out var task))
            return;

        task.UnmarkedUntil = Instant.Zero;
        sessions.Send(dispatcher, new SessionItem { Result = new GroupTaskResult { Number = number, IsRevoked = true } });
    }

    /// <summary>Marks the messages of a dispatcher whose session has ended, because the next one hands them out again.</summary>
    public void OnGone(TopicNode dispatcher)
    {
        foreach (var task in _open.Values.Where(each => each.Dispatcher == dispatcher))
            GiveBack(task);
    }

    public void Confirm(OpenTask task) => Report(task, new GroupTaskResult { IsConfirmed = true });

    /// <summary>Gives back the messages of a member that has stopped or left.</summary>
    public void OnStopped(Registration member)
    {
        foreach (var task in _open.Values.Where(each => each.Member == member))
            GiveBack(task);
    }

    private void GiveBack(OpenTask task)
    {
        task.UnmarkedUntil = Instant.Zero;
        Report(task, new GroupTaskResult { WasDelivered = true });
    }

    /// <summary>A released dispatcher takes a message back without a word, after this time.</summary>
    private bool IsExpired(OpenTask task) => !task.HasLease && context.Now - task.At >= context.Log.ConfirmTimeout;

    private void ForgetExpired()
    {
        if (context.Now < _expireAt)
            return;

        _expireAt = context.Now + context.Log.ConfirmTimeout;
        foreach (var task in _open.Values.Where(IsExpired))
            _open.Remove((task.Dispatcher, task.Number));
    }

    private void Report(OpenTask task, GroupTaskResult result)
    {
        result.Number = task.Number;
        if (!task.IsReported && !task.Dispatcher.IsGone)
            sessions.Send(task.Dispatcher, new SessionItem { Result = result });

        task.IsReported = true;
        _open.Remove((task.Dispatcher, task.Number));
    }
}

/// <summary>A message that a member of a group on this node has to confirm.</summary>
internal sealed class OpenTask(TopicNode dispatcher, ulong number, Registration member, Instant at)
{
    public TopicNode Dispatcher => dispatcher;

    public ulong Number => number;

    public Registration Member => member;

    public Instant At => at;

    /// <summary>Whether its dispatcher grants leases. A released one does not.</summary>
    public bool HasLease { get; init; }

    public bool IsReported { get; set; }

    /// <summary>The end of the lease: no other member gets the message before this time. Zero means that it is marked for good.</summary>
    public Instant UnmarkedUntil
    {
        get;
        set
        {
            field = value;
            Copy?.Update(value);
        }
    }

    /// <summary>The lease as the member reads it, perhaps in another thread and long after the message has reached its mailbox.</summary>
    public ILeaseCopy? Copy { private get; set; }

    public bool MayBeRepeatedAt(Instant now) => now >= UnmarkedUntil;
}

/// <summary>A member's copy of <see cref="OpenTask.UnmarkedUntil"/>. It has a revocation before the dispatcher gets the answer.</summary>
internal interface ILeaseCopy
{
    void Update(Instant unmarkedUntil);
}
