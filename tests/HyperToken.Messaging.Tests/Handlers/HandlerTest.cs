using HyperToken.Messaging.Log;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Tests.Log;
using HyperToken.Messaging.Wire;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Handlers;

/// <summary>A test of handlers on the simulator's one topic.</summary>
public abstract class HandlerTest : ServiceTest
{
    /// <summary>Whether the subscription is a group, and whether its topic is durable.</summary>
    public static TheoryData<bool, bool> Kinds => new() { { true, true }, { true, false }, { false, true }, { false, false } };

    /// <summary>The report of the only subscription, wherever it runs.</summary>
    private protected SubscriptionReport Report => Assert.Single(
        Service.Nodes.Where(node => node.IsRunning).SelectMany(node => node.Process.Components.Log?.Report().Subscriptions ?? []));

    private protected IEnumerable<string> Warnings => Service.Nodes.SelectMany(node => node.Process.Application.Warnings);

    private protected static IEnumerable<int> ConfirmedBy(params SimulatedSubscriber[] subscribers) =>
        subscribers.SelectMany(each => each.Confirmed).Select(message => (int)message.Number).Order();

    /// <summary>Returns a handler that ends each attempt at some messages in the same way.</summary>
    private protected static SimulatedHandler FailingAt(AttemptOutcome end, params int[] numbers) =>
        new() { React = (message, _) => numbers.Contains((int)message.Number) ? new Reaction(end) : default };

    private protected static CursorName NameOf(ServiceNode node, bool isGroup) =>
        new() { Node = isGroup ? "" : node.Name, Topic = SimulatedService.Topic, Name = SimulatedSubscriber.Name, IsGroup = isGroup };

    private protected SimulatedSubscriber Handle(ServiceNode node, bool isGroup, SimulatedHandler? handler = null, double work = 0)
    {
        var subscriber = node.Subscribe(
            isGroup ? SubscriptionKind.Group : SubscriptionKind.Named, SimulatedService.Topic, handler: handler);
        subscriber.HandlingTime = TimeSpan.FromSeconds(work);
        Run(1);
        return subscriber;
    }

    private protected void PublishObjects(ServiceNode node, int count)
    {
        for (var i = 0; i < count; i++)
            node.Process.Application.Publish(payloadLength: 10);
    }

    private protected void Restart(ServiceNode node, bool crashes = false)
    {
        if (crashes)
            node.Crash();
        else
            Stop(node);

        Start(node);
        Run(30);
    }

    /// <summary>Returns the answer to an operator's request.</summary>
    private protected object? Ask(ServiceNode node, SteeringRequest request)
    {
        List<object?> answers = [];
        node.Process.Do(() =>
            node.Process.Components.Steer(request with { Answer = answers.Add }));
        Run(10);
        return Assert.Single(answers);
    }

    /// <summary>Starts three nodes. All are members of the group, or else the last has a named subscription.</summary>
    private protected SimulatedSubscriber[] HandleOnThreeNodes(bool isGroup, bool isDurable, SimulatedHandler handler, double work = 0.001)
    {
        Service.LogSettings =
            Service.LogSettings with { DurableTopics = isDurable ? [new(SimulatedService.Topic) { IsInMemory = true }] : [] };
        ServiceNode[] nodes = [.. Enumerable.Range(0, 3).Select(_ => Service.AddNode(isMember: true, hasFile: false))];
        foreach (var node in nodes)
        {
            // A dispatcher whose clock is ahead of its predecessor's shortens a back-off.
            node.ClockOffset = nodes[0].ClockOffset;
            Start(node);
        }

        SimulatedSubscriber[] subscribers = [.. nodes.Skip(isGroup ? 0 : 2).Select(node => Handle(node, isGroup, handler, work))];
        Run(10);
        return subscribers;
    }

    private protected void PublishSteadily(int count, int perSecond)
    {
        for (var left = count; left > 0; left -= perSecond / 10)
        {
            PublishObjects(Service.Nodes[0], Math.Min(left, perSecond / 10));
            Run(0.1);
        }
    }
}
