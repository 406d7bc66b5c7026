using Akka.Actor;
using HyperToken.Configuration;

namespace HyperToken.Tests;

/// <summary>Behaviour that peers rely on and that a later Akka.NET could change, tested on the peers' dispatcher.</summary>
public sealed class AkkaBehaviourTests : LiveTestKit
{
    /// <summary>The extension brings the dispatcher.</summary>
    public AkkaBehaviourTests() => _ = Extension;

    [Fact]
    public async Task Messages_of_each_sender_should_arrive_in_the_order_in_which_they_were_sent()
    {
        const int senders = 4, count = 5_000;
        var next = new int[senders];
        var receiver = Spawn((message, context) =>
        {
            if (message is (int sender, int number))
                next[sender] = number == next[sender] ? number + 1 : int.MinValue;
            else
                context.Sender.Tell(next.ToArray());
        });

        await Task.WhenAll(Enumerable.Range(0, senders).Select(sender => Task.Run(() =>
        {
            for (var i = 0; i < count; i++)
                receiver.Tell((sender, i), ActorRefs.NoSender);
        })));

        Assert.Equal(Enumerable.Repeat(count, senders), await receiver.Ask<int[]>("how many?", WaitTimeout));
    }

    [Fact]
    public void Actors_that_always_have_work_should_not_keep_others_from_theirs()
    {
        for (var i = 0; i < 2 * PoolThreads; i++)
            Spawn((message, context) => context.Self.Tell(message)).Tell("go on");

        Spawn((message, context) => context.Sender.Tell(message)).Tell("me too", TestActor);

        ExpectMsg("me too", WaitTimeout);
    }

    [Fact]
    public async Task An_actor_told_first_should_be_served_before_those_told_later()
    {
        // A broadcast forwarded last in, first out takes its longest way first and uses up its hops there.
        const int count = 2_000;
        var served = 0;
        var order = new int[count];
        var actors = Enumerable.Range(0, count).Select(i => Spawn((_, _) => order[i] = Interlocked.Increment(ref served))).ToArray();
        var teller = Spawn((_, context) =>
        {
            foreach (var actor in actors)
                actor.Tell("now");
            context.Sender.Tell("told");
        });

        await teller.Ask("tell them", WaitTimeout);
        await AwaitConditionAsync(() => Task.FromResult(Volatile.Read(ref served) == count), WaitTimeout);

        // Parallel threads may reorder adjacent actors, but never the first and the last ones.
        Assert.True(order[..100].Average() < order[^100..].Average(), "Those told last were served first.");
    }

    private IActorRef Spawn(Action<object, IActorContext> onReceive) =>
        Sys.ActorOf(Props.Create(() => new Handler(onReceive)).WithDispatcher(HyperTokenSettings.Dispatcher));

    private sealed class Handler(Action<object, IActorContext> onReceive) : UntypedActor
    {
        protected override void OnReceive(object message) => onReceive(message, Context);
    }
}
