using HyperToken.Messaging.Topics;
using HyperToken.Overlay.Peer;

namespace HyperToken.Messaging.Tests.Topics;

/// <summary>
/// A restarted process can have sessions before the cluster removes its predecessor's address. That ends them, and new ones follow.
/// </summary>
public sealed class SecondSessionTests
{
    [Theory]
    [MemberData(nameof(TopicRouterTests.Seeds), MemberType = typeof(TopicRouterTests))]
    public void A_subscriber_should_get_each_message_once_and_in_order_whichever_side_ends_the_session(ulong seed)
    {
        var network = new RouterNetwork(seed) { Loss = 0.1 };
        var (publisher, subscriber) = Start(network);
        var (ender, other) = seed % 2 == 0 ? (publisher, "subscriber") : (subscriber, "publisher");

        // Some messages are equal, and some span several segments.
        string[] texts = [.. Enumerable.Range(0, 300).Select(number => $"{number % 7}".PadRight(number % 9 == 0 ? 70_000 : 1))];
        foreach (var (number, text) in texts.Index())
        {
            publisher.Publish("tea", text);
            ender.Do(router => router.OnClusterMembers(number % 150 is >= 50 and < 60 ? [] : [other]));
            network.Run(0.1);
        }

        network.Run(30);
        Assert.Equal(2, ender.Router.SessionsEnded);
        Assert.Equal(texts, subscriber.Received);
    }

    [Fact]
    public void A_retained_message_that_the_first_session_had_no_room_for_should_arrive_in_the_second()
    {
        var network = new RouterNetwork { Settings = new PeerSettings { Broadcast = new() { Repair = new() { MaxBytes = 100_000 } } } };
        var (publisher, subscriber) = Start(network);
        subscriber.Do(router => router.OnClusterMembers(["publisher"]));
        subscriber.Do(router => router.OnClusterMembers([]));
        for (var number = 0; number < 50; number++)
            publisher.Publish("tea", $"{number}".PadRight(40_000));

        network.Run(1);
        subscriber.Do(router => router.OnClusterMembers(["publisher"]));
        network.Run(10);

        Assert.Equal([48, 49], subscriber.Received.Select(int.Parse));
    }

    private static (RouterNode Publisher, RouterNode Subscriber) Start(RouterNetwork network)
    {
        var (publisher, subscriber) = (network.Add(member: "publisher"), network.Add(member: "subscriber"));
        subscriber.Register(RegistrationKind.Topic, "tea");
        network.RunUntil(() => publisher.Router.HasSubscribers("tea") && subscriber.Router.IsReady);
        return (publisher, subscriber);
    }
}
