using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Log;
using HyperToken.Simulation.Services;

namespace HyperToken.Overlay.Tests.Log;

public sealed class GroupCursorTests : ServiceTest
{
    [Fact]
    public void The_next_dispatcher_should_mark_what_one_that_was_cut_off_has_handed_out()
    {
        var (cutOff, next, publisher) = (Member(hasFile: true), Member(), Member());
        var first = Dispatch(cutOff, work: TimeSpan.FromSeconds(5));
        publisher.Life.Publish(10);
        Run(3);
        for (var i = 0; i < 500; i++)
            publisher.Life.Publish(10);

        Run(2);
        cutOff.Cut(TimeSpan.FromMinutes(5));
        Run(25);
        cutOff.Crash();
        Run(30);
        var second = Dispatch(next, work: TimeSpan.Zero);
        Run(5);
        publisher.Life.Publish(10);
        Run(2);

        Assert.True(first.Handled.Count > 300);
        Assert.Equal((502UL, false), second.Handled[^1]);
        Assert.All(second.Handled.SkipLast(1), each => Assert.True(each.IsMarked));
    }

    private Dispatcher Dispatch(ServiceNode node, TimeSpan work)
    {
        var dispatcher = new Dispatcher(Service, node.Life, work);
        var now = Service.Now + node.ClockOffset;
        node.Life.Do(() => node.Life.Log.Post(log => log.TrySubscribe(new SubscriptionKey("", "billing") { IsGroup = true }, new ReaderStart(now, now), dispatcher)));
        Run(3);
        return dispatcher;
    }

    private sealed class Dispatcher(Service service, NodeLife life, TimeSpan work) : ILogSubscriber
    {
        public List<(ulong Number, bool IsMarked)> Handled { get; } = [];

        public bool MayLoseMessages => false;

        public bool Wants(EnvelopeBody message) => true;

        public bool TryDeliver(Delivery delivery, bool mayBeRepeated)
        {
            Handled.Add((delivery.Message.Sequence, mayBeRepeated));
            service.After(work, () => life.Do(() => life.Log.Post(_ => delivery.Confirm())));
            return true;
        }

        public void OnGap(LogGap gap) => Assert.Fail($"{gap}");

        public void OnBegun(bool isNew)
        {
        }

        public void OnStopping()
        {
        }

        public void OnEnded()
        {
        }
    }
}
