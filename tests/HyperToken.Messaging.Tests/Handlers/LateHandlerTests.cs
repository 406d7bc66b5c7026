using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Handlers;

/// <summary>An application adds the handlers of a subscription one by one, while its messages arrive already.</summary>
public sealed class LateHandlerTests : HandlerTest
{
    private static readonly SimulatedHandler WithoutSecondType = new() { Handles = message => message.Number != 2 };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_message_without_a_handler_should_wait_for_one_at_the_start_and_hold_up_later_ones(bool isGroup)
    {
        var subscriber = PublishToNewSubscriber(isGroup);

        subscriber.Handler = new SimulatedHandler();
        Run(3);

        Assert.Equal([1, 2, 3], NumbersOf(subscriber));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_subscriber_that_stops_should_hand_back_what_waited_for_a_handler(bool isGroup)
    {
        var subscriber = PublishToNewSubscriber(isGroup);

        Stop(Service.Nodes[0]);
        subscriber.Handler = new SimulatedHandler();
        Start(Service.Nodes[0]);
        Run(30);

        Assert.Equal([1, 2, 3], NumbersOf(subscriber));
    }

    private SimulatedSubscriber PublishToNewSubscriber(bool isGroup)
    {
        var node = Member(hasFile: true);
        var subscriber = Handle(node, isGroup, WithoutSecondType);
        PublishObjects(node, 3);
        Run(0.5);
        Assert.Equal([1], NumbersOf(subscriber));
        return subscriber;
    }
}
