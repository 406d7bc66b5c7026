using HyperToken.Messaging.Log;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Topics;

namespace HyperToken.Messaging.Tests.Topics;

public sealed class UnreadTopicWatchTests
{
    private readonly RouterNetwork _network = new() { LogSettings = new LogSettings { DurableTopics = [new("bills"), new("Bills.>")] } };
    private readonly RouterNode _shop;
    private readonly RouterNode _billing;

    public UnreadTopicWatchTests()
    {
        var nodes = _network.Start(2);
        _shop = nodes[0];
        _billing = nodes[1];
        _billing.Register(RegistrationKind.Topic, "orders");
    }

    [Theory]
    [InlineData("Orders", "orders")]
    [InlineData("bills ", "bills")]
    public void A_misspelt_topic_should_be_warned_of_once(string topic, string meant)
    {
        for (var i = 0; i < 20; i++)
        {
            Publish(topic);
            _network.Run(10);
        }

        Assert.Contains($"'{topic}', which has no subscriber. Did you mean '{meant}'?", Assert.Single(_shop.Warnings));
        Assert.Equal([new UnreadTopic(topic, meant)], _shop.Unread.Report().Topics);
    }

    [Fact]
    public void One_mistake_in_a_family_should_be_warned_of_once()
    {
        Publish("bills.1", "bills.2", "bills.3");
        _network.Run(20);

        Assert.Contains("Did you mean 'Bills.>'?", Assert.Single(_shop.Warnings));
    }

    [Theory]
    [InlineData((int)RegistrationKind.Topic, "Orders.eu")]
    [InlineData((int)RegistrationKind.Pattern, "*.eu")]
    [InlineData((int)RegistrationKind.Named, "Orders.eu")]
    [InlineData((int)RegistrationKind.Named, "\nOrders.>")]
    public void A_subscriber_that_is_still_starting_should_prevent_the_warning(int kind, string name)
    {
        _billing.Register(RegistrationKind.Topic, "orders.eu");
        Publish("Orders.eu");
        _network.Run(8);
        Assert.Equal("orders.eu", Assert.Single(_shop.Unread.Report().Topics).Similar);

        _billing.Register((RegistrationKind)kind, name);
        _network.Run(100);

        Assert.Empty(_shop.Warnings);
        Assert.Empty(_shop.Unread.Report().Topics);
    }

    [Fact]
    public void A_declared_topic_and_an_unrelated_one_should_be_listed_without_a_warning()
    {
        _billing.Register(RegistrationKind.Topic, "BILLS");
        Publish("bills", "audit");
        _network.Run(100);

        Assert.Empty(_shop.Warnings);
        Assert.Equal([new("audit", null), new("bills", null)], _shop.Unread.Report().Topics.OrderBy(topic => topic.Name));
    }

    [Fact]
    public void A_member_that_has_not_reported_should_delay_the_warning_and_be_admitted()
    {
        _shop.Do(router => router.OnClusterMembers(["akka.tcp://shop@silent:1"]));
        Publish("Bills");
        _network.Run(50);
        Assert.Empty(_shop.Warnings);
        Assert.False(_shop.Unread.Report().KnowsAllSubscribers);

        _network.Run(20);
        Assert.Contains("no subscriber on the nodes that have answered", Assert.Single(_shop.Warnings));
    }

    [Fact]
    public void A_flood_of_topics_should_not_displace_a_suspect()
    {
        Publish("Orders");
        for (var round = 0; round < 4; round++)
        {
            Publish([.. Enumerable.Range(0, 1000).Select(user => $"user.{round}.{user}")]);
            _network.Run(5);
        }

        Assert.Single(_shop.Warnings);
        Assert.Equal(UnreadTopics.MaxTopics, _shop.Unread.Report().Topics.Count);
        Assert.Equal("Orders", _shop.Unread.Report().Topics[0].Name);
    }

    private void Publish(params string[] topics)
    {
        _shop.Published.Add(topics);
        _shop.Do(static _ => { });
    }
}
