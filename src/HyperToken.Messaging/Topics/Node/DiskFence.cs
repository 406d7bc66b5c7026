using HyperToken.Messaging.Log;
using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// Takes this node out of the groups of durable topics while its disk hangs. Its sessions still respond, so the others would otherwise
/// wait for it as their dispatcher, and send it messages that it cannot read. To them it looks as if its members had left.
/// </summary>
/// <remarks>The groups of other topics wait for the disk, because it may have the only copy of their backlog.</remarks>
internal sealed class DiskFence(TopicContext context, TopicRouter router, LocalConsumers consumers)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>The time for which the disk has to work again. A disk that keeps stalling must not stall the groups each time.</summary>
    private static readonly TimeSpan Probation = TimeSpan.FromSeconds(30);

    private readonly HashSet<SubscriptionKey> _fenced = [];
    private Instant _checkAt;
    private Instant _probationEndsAt;

    public void Advance()
    {
        if (context.Disk is not { } disk || router.Groups.Count + _fenced.Count == 0 || !context.IsDueElseSchedule(_checkAt))
            return;

        _checkAt = context.Now + CheckInterval;
        context.WakeAt(_checkAt);
        if (disk.StateAt(context.Now) is { Hangs: true } hanging)
            Leave(hanging);
        else
            Rejoin();
    }

    private void Leave(DiskState disk)
    {
        _probationEndsAt = context.Now + Probation;
        foreach (var group in router.Groups.All.Where(each => IsDurable(each.Key) && HasOtherMember(each.Key)))
        {
            context.Warn(nameof(DiskFence), $"{disk.Fault} Other nodes take over the groups of durable topics.");
            _fenced.Add(group.Key);
            consumers.Suspend(group.Key);
            group.Abandon();
        }
    }

    private void Rejoin()
    {
        foreach (var group in _fenced.Where(each => context.Now >= _probationEndsAt || !HasOtherMember(each)))
        {
            _fenced.Remove(group);
            consumers.Resume(group);
        }
    }

    private bool IsDurable(SubscriptionKey group) =>
        router.Registry.DurableRoles.Any(role => DurableDeclaration.IsReadBy(role.Registration.Name, group.Topic));

    private bool HasOtherMember(SubscriptionKey group) => router.Registry.FindAll(RegistrationKind.Member, group.Topic, group.Name)
        .Any(member => member.Node != context.Self && member.Node is { IsSilent: false, ClusterAddress.Length: > 0 });
}
