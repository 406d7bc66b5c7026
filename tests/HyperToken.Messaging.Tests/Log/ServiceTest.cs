using HyperToken.Messaging.Log;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Wire;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Log;

/// <summary>A test on the simulator's service. The invariants of the fault search hold in each.</summary>
public abstract class ServiceTest
{
    private protected SimulatedService Service { get; } = new() { LinkTimeout = TimeSpan.FromSeconds(1) };

    private protected static IEnumerable<int> NumbersOf(SimulatedSubscriber subscriber) =>
        subscriber.Deliveries.Select(each => (int)each.Message.Number);

    private protected static LogGap GapOf(ServiceNode publisher, ulong first, ulong last) => new(publisher.Process.Contact.Id, first, last);

    private protected static LogReport ReportOf(ServiceNode node) => node.Process.Components.Log!.Report();

    private protected static void Send(ServiceNode from, ServiceNode to, LogMessage message) =>
        from.Process.Do(() => from.Process.Links.Send(to.Process.Contact, new LogFrame(message)));

    /// <summary>Makes a node silent. Its links stay open in a pause, and close in a partition.</summary>
    private protected static void Silence(ServiceNode node, bool isLinked, double seconds)
    {
        if (isLinked)
            node.Pause(TimeSpan.FromSeconds(seconds));
        else
            node.CutOff(TimeSpan.FromSeconds(seconds));
    }

    private protected ServiceNode Member(bool hasFile = false) => Start(Service.AddNode(isMember: true, hasFile));

    /// <summary>Starts two members. The second has no stable name, so the first soon stops keeping a backlog for it.</summary>
    private protected (ServiceNode Other, ServiceNode Node) MembersWhoseBacklogExpires()
    {
        Service.LogSettings = Service.LogSettings with { KeepFor = TimeSpan.FromMinutes(1) };
        var (other, node) = (Member(), Service.AddNode(isMember: true, hasFile: false));
        node.Name = "akka.tcp://shop@10.0.0.9:4053";
        return (other, Start(node));
    }

    private protected ServiceNode FreePeer(bool hasFile = false) => Start(Service.AddNode(isMember: false, hasFile));

    private protected ServiceNode Start(ServiceNode node)
    {
        node.Start();
        Run(3);
        return node;
    }

    private protected SimulatedSubscriber Subscribe(ServiceNode node, TimeSpan ago = default)
    {
        var subscriber = node.Subscribe(SubscriptionKind.Named, topic: "", ago);
        Run(3);
        Assert.True(subscriber.HasBegun);
        return subscriber;
    }

    private protected SimulatedSubscriber SubscribeFromBeginning(ServiceNode node) => Subscribe(node, TimeSpan.MaxValue);

    /// <summary>Publishes ten messages a second.</summary>
    private protected void Publish(ServiceNode node, int count, int bytes = 10)
    {
        for (var i = 0; i < count; i++)
        {
            node.Process.Application.Broadcast(bytes);
            Run(0.1);
        }
    }

    private protected void Stop(ServiceNode node)
    {
        node.Stop();
        for (var steps = 2; steps > 0 && node.IsRunning; steps--)
            Run(5);

        Assert.False(node.IsRunning);
    }

    private protected void Run(double seconds)
    {
        Service.RunFor(TimeSpan.FromSeconds(seconds));
        Assert.True(Service.History.Violations.Count == 0, string.Join(' ', Service.History.Violations));
    }
}
