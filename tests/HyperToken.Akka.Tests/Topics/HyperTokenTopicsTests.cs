using Akka.Actor;
using Akka.TestKit;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;
using HyperToken.Topics;

namespace HyperToken.Tests.Topics;

public sealed class HyperTokenTopicsTests : TopicsTestKit
{
    [Fact]
    public async Task Subscribers_on_every_node_should_get_the_object_once_and_see_who_sent_it()
    {
        var topics = await StartTopicsAsync(3);
        var (here, there, elsewhere) = (CreateTestProbe(), CreateTestProbe(), CreateTestProbe());
        await topics[0].SubscribeAsync("prices", here);
        await topics[2].SubscribeAsync("prices", there);
        await topics[2].SubscribeAsync("news", elsewhere);

        await topics[0].PublishAsync("prices", new PriceChanged("ACME", 12.5m, TestActor), TestActor);
        await topics[0].PublishAsync("news", "that was all");

        foreach (var subscriber in (TestProbe[])[here, there])
        {
            var heard = subscriber.ExpectMsg<PriceChanged>();
            Assert.Equal(("ACME", 12.5m, TestActor), (heard.Share, heard.Price, heard.AnswerTo));
            Assert.Equal(TestActor, subscriber.Sender);
        }

        Assert.Equal("that was all", elsewhere.ExpectMsg<string>());
        there.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public async Task A_subscriber_should_get_a_publishers_objects_in_their_order_unless_it_wants_them_at_once()
    {
        var topics = await StartTopicsAsync(2);
        var (inOrder, atOnce) = (CreateTestProbe(), CreateTestProbe());
        await topics[1].SubscribeAsync("numbers", inOrder);
        await topics[1].SubscribeAsync("numbers", atOnce, TopicDelivery.AtOnce);
        for (var i = 0; i < 100; i++)
            await topics[0].PublishAsync("numbers", i);

        Assert.Equal(Enumerable.Range(0, 100), inOrder.ReceiveN(100).Cast<int>());
        Assert.Equal(Enumerable.Range(0, 100), atOnce.ReceiveN(100).Cast<int>().Order());
    }

    [Fact]
    public async Task A_subscription_should_end_with_the_peer()
    {
        var topics = Assert.Single(await StartTopicsAsync(1));
        await topics.SubscribeAsync("prices", TestActor);
        await Extension.RunningPeers.Single().KillAsync();
        await topics.UnsubscribeAsync("prices", TestActor).WaitAsync(WaitTimeout);
        await Assert.ThrowsAsync<PeerUnavailableException>(() => topics.SubscribeAsync("prices", TestActor).WaitAsync(WaitTimeout));
    }

    [Fact]
    public async Task A_late_subscriber_should_get_what_the_node_still_keeps_and_then_the_rest_once()
    {
        var topics = await StartTopicsAsync(2);
        var (first, late) = (CreateTestProbe(), CreateTestProbe());
        topics[1].Subscribe("numbers", first);
        for (var i = 0; i < 200; i++)
        {
            if (i == 100)
            {
                first.ReceiveN(100);
                topics[1].Subscribe("numbers", late, withRecent: true);
            }

            // The node's own messages count, too.
            await topics[i % 2].PublishAsync(i % 5 == 0 ? "other" : "numbers", i);
            if (i % 5 == 0)
                await topics[i % 2].PublishAsync("numbers", i);
        }

        var heard = late.ReceiveN(200).Cast<int>().ToArray();
        Assert.Equal(Enumerable.Range(0, 100).Select(i => 2 * i), heard.Where(i => i % 2 == 0));
        Assert.Equal(Enumerable.Range(0, 100).Select(i => (2 * i) + 1), heard.Where(i => i % 2 == 1));
        late.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public async Task A_late_subscription_that_is_awaited_should_have_the_recent_objects_by_then()
    {
        var topics = Assert.Single(await StartTopicsAsync(1));
        await topics.PublishAcknowledgedAsync("topic", "earlier", WaitTimeout);
        await topics.SubscribeAsync("topic", TestActor, withRecent: true);
        ExpectMsg("earlier");
    }

    [Fact]
    public async Task A_late_subscriber_that_unsubscribes_at_once_should_get_nothing()
    {
        var topics = await StartTopicsAsync(2);
        var (leaver, witness) = (CreateTestProbe(), CreateTestProbe());
        await topics[1].SubscribeAsync("topic", witness);
        topics[1].Subscribe("topic", leaver, withRecent: true);
        await topics[1].UnsubscribeAsync("topic", leaver);
        await topics[0].PublishAsync("topic", "hello");
        witness.ExpectMsg("hello");
        leaver.ExpectNoMsg(TimeSpan.Zero);
    }

    [Theory]
    [InlineData("on", new[] { "second", "first" })]
    [InlineData("off", new[] { "second" })]
    public async Task Older_messages_that_a_new_node_fetches_should_reach_its_subscribers_if_it_catches_up(
        string catchesUp, string[] expected)
    {
        const long PublisherAge = TimeSpan.MicrosecondsPerHour;
        var peer = await StartPeerAsync(1, settings: Settings($"hypertoken.broadcast.catch-up = {catchesUp}"));
        var topics = await HyperTokenTopics.StartAsync(peer);
        var (subscriber, content) = (CreateTestProbe(), Sys.Serialization.FindSerializerForType(typeof(string)));
        await topics.SubscribeAsync("topic", subscriber);

        Hear(2, "second");
        subscriber.ExpectMsg("second");
        Hear(1, "first");
        Hear(3, "third");

        Assert.Equal([.. expected[1..], "third"], subscriber.ReceiveN(expected.Length).Cast<string>());

        void Hear(ulong sequence, string text)
        {
            var payload =
                new Messaging.Payloads.TopicMessage("topic", content.Identifier, "", content.ToBinary(text), Sender: "").ToPayload();
            var body = new EnvelopeBody(
                PeerId.Derive(1, 9), Incarnation: 1, sequence, PublisherAge, Messaging.Payloads.TopicMessage.MessageType, payload);
            topics.Peer.Node.TellTopics(running => running.OnBroadcasts([body]));
        }
    }

    [Fact]
    public async Task Subscribers_should_see_the_actor_that_publishes()
    {
        var topics = await StartTopicsAsync(2);
        var subscriber = CreateTestProbe();
        topics[1].Subscribe("topic", subscriber);
        var publisher = Sys.ActorOf(Props.Create(() => new Speaker(topics[0])));
        publisher.Tell("hello");
        subscriber.ExpectMsg("hello");
        Assert.Equal(publisher, subscriber.Sender);
    }

    [Fact]
    public async Task An_unsubscribed_or_stopped_actor_should_get_no_more_messages()
    {
        var topics = await StartTopicsAsync(2);
        var (leaver, stopped, witness) = (CreateTestProbe(), CreateTestProbe(), CreateTestProbe());
        foreach (var subscriber in (TestProbe[])[leaver, stopped, witness])
            await topics[1].SubscribeAsync("topic", subscriber);

        await topics[1].UnsubscribeAsync("topic", leaver);
        Sys.Stop(stopped);
        await topics[0].PublishAsync("topic", "hello");
        witness.ExpectMsg("hello");
        leaver.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public async Task An_object_that_nobody_can_read_should_be_counted_and_cost_the_next_ones_nothing()
    {
        var peers = await StartNetworkAsync(2);
        var topics = await HyperTokenTopics.StartAsync(peers[1]);
        var subscriber = CreateTestProbe();
        await topics.SubscribeAsync("topic", subscriber);
        var unknown = new Messaging.Payloads.TopicMessage("topic", SerializerId: 4711, "nobody's", new byte[] { 1 }, Sender: "");
        await peers[0].BroadcastAsync(Messaging.Payloads.TopicMessage.MessageType, unknown.ToPayload());
        await (await HyperTokenTopics.StartAsync(peers[0])).PublishAsync("topic", "next");

        subscriber.ExpectMsg("next");
        Assert.Equal(1, topics.Unreadable);
    }

    [Fact]
    public async Task The_publisher_should_learn_how_many_nodes_have_the_object()
    {
        var topics = await StartTopicsAsync(4);
        var reach = await topics[0].PublishAcknowledgedAsync("topic", "hello", TimeSpan.FromSeconds(20));
        Assert.Equal((3, true), (reach.Reached, reach.IsComplete));
    }

    [Fact]
    public async Task Objects_should_not_be_mistaken_for_messages_of_the_application()
    {
        var peers = await StartNetworkAsync(2);
        var application = CreateTestProbe();
        await peers[1].SubscribeAsync(application);
        await (await HyperTokenTopics.StartAsync(peers[0])).PublishAsync("topic", "hello");
        await peers[0].BroadcastAsync("text", "next"u8.ToArray());
        Assert.Equal("text", application.FishForMessage<MessageReceived>(_ => true).Body.Type);
    }

    private sealed class Speaker : ReceiveActor
    {
        public Speaker(HyperTokenTopics topics) => ReceiveAsync<string>(text => topics.PublishAsync("topic", text));
    }

    private sealed record PriceChanged(string Share, decimal Price, IActorRef AnswerTo);
}
