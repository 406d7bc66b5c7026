using HyperToken.Overlay.Log;
using HyperToken.Overlay.Tests.Log;
using HyperToken.Overlay.Wire.Messages;
using HyperToken.Overlay.Wiring;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;

namespace HyperToken.Overlay.Tests.Handlers;

/// <summary>A test of handlers on the simulator's one topic.</summary>
public abstract class HandlerTest : ServiceTest
{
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
            node.Process.Components.Signal(new LogRequest(request with { Caller = new HostHandle((Action<object?>)answers.Add) })));
        Run(10);
        return Assert.Single(answers);
    }
}
