using HyperToken.Messaging.Status;
using HyperToken.Messaging.Topics;

namespace HyperToken.Messaging.Tests.Topics;

public sealed class TopicWithoutSubscriberTests
{
    private static readonly NodeStatus Shop = new("shop", "1", "server")
    {
        Unread = new([new("audit", null), new("Orders", null), new("orders", null), new("prices.tea", null)], KnowsAllSubscribers: false),
    };

    private static readonly NodeStatus Billing = new("billing", "1", "server")
    {
        Topics = [new("orders", 1), new("prices.*", 1)],
        TopicCount = 2,
    };

    [Fact]
    public void Complete_answers_should_prove_that_a_topic_has_no_subscriber()
    {
        var topics = TopicWithoutSubscriber.Merge([Shop, Billing], isWhole: true, haveAllAnswered: true);

        Assert.Equal([("Orders", "orders", true), ("audit", null, true)], topics.Select(Summarize));
        Assert.Equal(["shop"], topics[0].Publishers);
    }

    [Fact]
    public void Incomplete_answers_should_leave_only_a_doubt_about_a_similar_topic()
    {
        AssertDoubt(TopicWithoutSubscriber.Merge([Shop, Billing], isWhole: false, haveAllAnswered: true));
        AssertDoubt(TopicWithoutSubscriber.Merge([Shop, Billing], isWhole: true, haveAllAnswered: false));
        AssertDoubt(TopicWithoutSubscriber.Merge([Shop, Billing with { TopicCount = 17 }], isWhole: true, haveAllAnswered: true));

        static void AssertDoubt(TopicWithoutSubscriber[] topics) =>
            Assert.Equal(("Orders", "orders", false), Summarize(Assert.Single(topics)));
    }

    [Fact]
    public void A_publisher_that_knows_all_subscribers_should_not_need_their_answers()
    {
        var shop = Shop with { Unread = new([new("audit", null)], KnowsAllSubscribers: true) };

        Assert.True(Assert.Single(TopicWithoutSubscriber.Merge([shop], isWhole: true, haveAllAnswered: false)).IsCertain);
    }

    private static (string, string?, bool) Summarize(TopicWithoutSubscriber topic) => (topic.Topic, topic.Similar, topic.IsCertain);
}
