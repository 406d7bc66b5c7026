using HyperToken.Messaging.Log;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Wire;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Log;

/// <summary>A test on a simulated cluster that takes orders and bills them in a group.</summary>
public abstract class OrdersTest : ServiceTest
{
    private protected const string Orders = SimulatedService.Topic;

    private protected static readonly SimulatedHandler ParksAll = new() { React = (_, _) => new Reaction(AttemptOutcome.Parks) };

    private protected IEnumerable<Publication> Published =>
        Service.History.Messages.Cast<Publication>().Where(each => each.Topic == Orders);

    private protected IEnumerable<SimulatedSubscriber> Subscribers => Service.Nodes.SelectMany(node => node.Subscribers);

    private protected IEnumerable<LogGap> Gaps => Subscribers.SelectMany(subscriber => subscriber.Gaps);

    private protected IEnumerable<Publication> Unbilled =>
        Published.Where(each => each.IsAccepted).Except(Subscribers.SelectMany(subscriber => subscriber.Confirmed));

    private protected static DurableTopicReport TopicOf(ServiceNode node) => ReportOf(node).DurableTopics[0];

    /// <summary>Declares topics that also work where no node has a file.</summary>
    private protected void Declare(params DurableDeclaration[] topics) =>
        Service.LogSettings = Service.LogSettings with { DurableTopics = [.. topics.Select(topic => topic with { IsInMemory = true })] };

    private protected void DeclareOrdersWithDefaults() => Service.LogSettings = Service.LogSettings with { DurableTopics = [new(Orders)] };

    /// <summary>Lets a node that is alone accept messages for the declared topics.</summary>
    private protected void AllowOneCopy() => Declare([.. Service.LogSettings.DurableTopics.Select(topic => topic with { MinCopies = 1 })]);

    private protected void DeclareOrdersIf(bool isDurable) => Declare(isDurable ? [new DurableDeclaration(Orders)] : []);

    private protected void LimitMemory(int bytes) =>
        Service.PeerSettings = new() { Broadcast = new() { Repair = new() { MaxBytes = bytes } } };

    /// <summary>Starts a cluster whose first nodes have files.</summary>
    private protected ServiceNode[] Cluster(int nodes, int files = 0)
    {
        ServiceNode[] cluster = [.. Enumerable.Range(0, nodes).Select(index => Service.AddNode(isMember: true, hasFile: index < files))];
        Array.ForEach(cluster, node => node.Start());
        Run(5);
        return cluster;
    }

    private protected SimulatedSubscriber[] Bill(SimulatedHandler? handler, params ServiceNode[] nodes)
    {
        var members = Array.ConvertAll(nodes, node => node.Subscribe(SubscriptionKind.Group, Orders, handler: handler));
        Run(5);
        return members;
    }

    private protected SimulatedSubscriber[] Bill(params ServiceNode[] nodes) => Bill(handler: null, nodes);

    private protected void Order(ServiceNode node, int count, int bytes = 100, double perSecond = 20, string topic = Orders)
    {
        for (var i = 0; i < count; i++)
        {
            node.Process.Application.Publish(bytes, topic);
            Run(1 / perSecond);
        }
    }

    private protected void Restart(ServiceNode node)
    {
        Stop(node);
        Start(node);
    }

    private protected void Steer(ServiceNode node, Func<CursorName, SteeringRequest> request)
    {
        var group = new CursorName { Topic = Orders, Name = SimulatedSubscriber.Name, IsGroup = true };
        node.Process.Do(() => node.Process.Components.Steer(request(group)));
        Run(5);
    }

    private protected void AssertAllBilled(int accepted)
    {
        Run(10);
        Assert.Equal(accepted, Published.Count(each => each.IsAccepted));
        Assert.Empty(Unbilled);
        Assert.Empty(Gaps);
    }
}
