using HyperToken.TopicHosts;
using HyperToken.Messaging.Topics;

namespace HyperToken.Tests.Topics;

public sealed class PublishedTopicsTests
{
    private readonly PublishedTopics _published = new();

    [Fact]
    public void A_topic_that_is_noted_already_should_cost_no_allocation()
    {
        Assert.True(_published.TryAdd("orders"));

        var before = GC.GetAllocatedBytesForCurrentThread();
        var isAdded = _published.TryAdd("orders");

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
        Assert.False(isAdded);
    }

    [Fact]
    public void A_topic_beyond_the_limit_should_wait_until_the_others_are_taken()
    {
        for (var user = 0; user < IPublishedTopics.MaxTopics; user++)
            Assert.True(_published.TryAdd($"user.{user}"));

        Assert.False(_published.TryAdd("orders"));
        Assert.Equal(IPublishedTopics.MaxTopics, _published.TakeAll().Length);
        Assert.True(_published.IsEmpty);
        Assert.True(_published.TryAdd("orders"));
    }
}
