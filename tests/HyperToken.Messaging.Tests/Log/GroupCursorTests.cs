using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Log;

public sealed class GroupCursorTests : ServiceTest
{
    [Fact]
    public void The_next_dispatcher_should_mark_what_one_that_was_cut_off_has_handed_out()
    {
        var (cutOff, next, publisher) = (Member(hasFile: true), Member(), Member());
        var first = cutOff.Subscribe(SubscriptionKind.Group, SimulatedService.Topic);
        first.HandlingTime = TimeSpan.FromMilliseconds(70);
        Run(3);
        publisher.Process.Application.Publish(10);
        Run(3);
        for (var i = 0; i < 500; i++)
            publisher.Process.Application.Publish(10);

        Run(3);
        cutOff.CutOff(TimeSpan.FromMinutes(5));
        Run(25);
        cutOff.Crash();
        Run(30);
        var second = next.Subscribe(SubscriptionKind.Group, SimulatedService.Topic);
        Run(8);
        publisher.Process.Application.Publish(10);
        Run(2);

        Assert.True(first.Deliveries.Count > 300);
        Assert.Equal((502UL, false), (second.Deliveries[^1].Message.Number, second.Deliveries[^1].IsMarked));
        Assert.All(second.Deliveries.SkipLast(1), each => Assert.True(each.IsMarked));
    }
}
