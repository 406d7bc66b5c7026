using HyperToken.Messaging.Log;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Log;

/// <summary>A replica returns with its file, while the only member that knows of a new subscription is silent.</summary>
public sealed class ExpiryTests : OrdersTest
{
    private const int Count = 20;

    private static readonly DurableDeclaration Topic = new(Orders) { KeepFor = TimeSpan.FromMinutes(1) };

    [Fact]
    public void A_replica_should_keep_expired_messages_for_a_subscription_that_only_a_silent_member_knows()
    {
        var (returning, silent) = ReturnBesideSilentMember(Topic);
        Run(40);

        Assert.Equal(Count, ReportOf(silent).Subscriptions.Single().Parked);
        Assert.Equal(TopicOf(silent).Bytes, TopicOf(returning).Bytes);
        Assert.NotEqual(0, TopicOf(returning).Bytes);
        Assert.DoesNotContain(returning.Process.Application.Warnings, IsAboutRoom);
    }

    [Fact]
    public void Messages_should_expire_once_the_cluster_has_removed_the_silent_member()
    {
        var (returning, silent) = ReturnBesideSilentMember(Topic);
        Run(10);
        silent.Remove();
        Run(5);
        Assert.NotEqual(0, TopicOf(returning).Bytes);

        Run(40);
        Assert.Equal(0, TopicOf(returning).Bytes);
    }

    [Fact]
    public void A_replica_that_needs_room_should_not_wait_for_a_silent_member_but_warn()
    {
        var (returning, silent) = ReturnBesideSilentMember(Topic with { KeepBytes = 16 << 10 });
        Run(10);

        Assert.InRange(TopicOf(returning).Bytes, 1, 16 << 10);
        Assert.Contains(silent.Address, Assert.Single(returning.Process.Application.Warnings, IsAboutRoom));
    }

    private static bool IsAboutRoom(string warning) => warning.Contains("to make room", StringComparison.Ordinal);

    private (ServiceNode Returning, ServiceNode Silent) ReturnBesideSilentMember(DurableDeclaration declaredAtReturn)
    {
        Declare(Topic);
        var nodes = Cluster(2, files: 2);
        Bill(nodes[0]);
        Order(nodes[0], Count, bytes: 1000);
        Run(5);
        Stop(nodes[0]);
        nodes[1].Subscribe(SubscriptionKind.Named, Orders, handler: ParksAll);
        Run(90);

        nodes[1].Pause(TimeSpan.FromSeconds(15));
        Declare(declaredAtReturn);
        nodes[0].Start();
        return (nodes[0], nodes[1]);
    }
}
